// The copy button of a transcript takes its commands, without the prompts and the output. A command continues after a backslash, or
// to the end of its here-document.
const COMMAND = /^\$ (.*<<'?(\w+)'?\n[^]*?^\2$|(?:.*\\\n)*.*)/gm;
for (const block of document.querySelectorAll(".language-console")) {
  block.dataset.copy = [...block.querySelector("code").textContent.matchAll(COMMAND)].map(([, command]) => command).join("\n");
}
