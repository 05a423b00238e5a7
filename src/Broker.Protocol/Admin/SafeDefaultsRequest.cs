namespace Broker.Protocol.Admin;

public sealed record SafeDefaultsRequest(string Group);
