# Messages of the services as commands of the state machine and back: the half of the translation that the client must
# not see.
skep_module(server_rpc_commands PROFILE rpc
  PUBLIC skep::proto_wire skep::server_state
  PRIVATE fmt::fmt)
