# Packages the finished installation that make_packages.py names.
%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none
%global _binary_payload w6.gzdio
%global units skepd.service skep-worker.service skep-backup.timer

Name: skep
Version: %{skep_version}
Release: %{skep_revision}
Summary: Transaction server, metastore and compactor for Hive ACID tables
License: Apache-2.0
AutoReqProv: no
Requires: libc.so.6(GLIBC_2.28)(64bit)
Requires: (tzdata or timezone)
Requires(pre): /usr/sbin/useradd

%description
Skep manages the transactions, write ids, locks and compaction of Hive ACID
tables without Hive, Hadoop or a database server. This package contains skepd,
skepctl and their libraries, whose licences are in /usr/share/licenses/skep.

%install
mkdir -p %{buildroot}
cp -a %{skep_stage}/. %{buildroot}
cd %{buildroot}
rm usr/_native.*
install -D -m 644 -t etc/skep/conf.d %{skep_debian}/warehouse.toml
for unit in skepd skep-worker skep-kafka@; do
  install -D -m 644 -t usr/lib/systemd/system/$unit.service.d %{skep_debian}/default-warehouse.conf
done

%pre
getent group skep >/dev/null || groupadd --system skep
getent passwd skep >/dev/null ||
  useradd --system --gid skep --home-dir /var/lib/skep --shell /sbin/nologin --comment "Skep transaction server" skep

%post
# These are not files of the package, so they keep their contents and permissions whatever happens to it.
[ -d /var/lib/skep ] || install -d -o skep -g skep -m 750 /var/lib/skep /var/lib/skep/backup
[ -d /var/lib/skep-warehouse ] || install -d -o skep -g skep -m 2770 /var/lib/skep-warehouse
[ ! -d /run/systemd/system ] || systemctl daemon-reload || :

%preun
if [ "$1" = 0 ] && [ -d /run/systemd/system ]; then
  systemctl stop 'skep-kafka@*.service' || :
  systemctl disable --now %{units} || :
fi

%postun
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload || :
  [ "$1" = 0 ] || systemctl try-restart %{units} || :
fi

%files
%defattr(-,root,root)
%dir /etc/skep
%dir /etc/skep/conf.d
%config(noreplace) /etc/skep/skepd.toml
%config(noreplace) /etc/skep/conf.d/warehouse.toml
/usr/bin/skepctl
/usr/sbin/skepd
/usr/lib/skep
/usr/lib/systemd/system/skep*
/usr/lib/sysusers.d/skep.conf
/usr/lib/tmpfiles.d/skep.conf
/usr/share/bash-completion/completions/skepctl
/usr/share/fish/vendor_completions.d/skepctl.fish
/usr/share/skep
%doc /usr/share/doc/skep
%doc /usr/share/man/man?/skep*
%license /usr/share/licenses/skep
