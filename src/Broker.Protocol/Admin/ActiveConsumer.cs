namespace Broker.Protocol.Admin;

/// <summary>The only consumer that receives from a queue.</summary>
/// <param name="IsExclusive">False for a single active consumer, beside which others may stand by.</param>
internal sealed record ActiveConsumer(string ClientId, string Host, bool IsExclusive);
