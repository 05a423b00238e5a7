namespace Broker.Protocol.Admin;

internal sealed record SafeDefaultsResponse(bool HasDeadLetterTopic);
