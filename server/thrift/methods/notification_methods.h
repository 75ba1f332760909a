#pragma once

#include <vector>

#include "proto/hive/MetastoreService.h"
#include "server/thrift/caller.h"

namespace skep::thrift {

class NotificationMethods : public virtual hive::MetastoreServiceIf {
 public:
  NotificationMethods(Caller& caller, Backend& backend) : caller_(caller), backend_(backend) {}

  void get_current_notificationEventId(hive::CurrentNotificationEventId& result) override;
  void get_next_notification(hive::DeferredEvents& result,
                             const hive::NotificationEventRequest& given) override;
  void get_notification_events_count(hive::NotificationEventsCountResponse& result,
                                     const hive::NotificationEventsCountRequest& given) override;
  void fire_listener_event(hive::FireEventResponse& result,
                           const hive::FireEventRequest& given) override;
  void get_all_write_event_info(std::vector<hive::WriteEventInfo>& result,
                                const hive::GetAllWriteEventInfoRequest& given) override;

 private:
  // Without a database, it takes the reader's role on the whole server.
  void CheckMayReadEvents(Text database);
  void DescribeWrite(const state::Notification::Write& write,
                     std::vector<hive::WriteEventInfo>& result);

  Caller& caller_;
  Backend& backend_;
};

}  // namespace skep::thrift
