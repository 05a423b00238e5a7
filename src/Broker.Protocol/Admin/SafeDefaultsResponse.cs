namespace Broker.Protocol.Admin;

public sealed record SafeDefaultsResponse(bool HasDeadLetterTopic);
