namespace Broker.Protocol.Admin;

internal sealed record SafeDefaultsRequest(string Group);
