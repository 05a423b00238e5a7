namespace Broker.Server.Queues.State;

/// <summary>The only member that may acquire records.</summary>
/// <param name="IsExclusive">Other consumers are refused, instead of standing by.</param>
/// <param name="IsAwaited">It has not left, so a new leader waits for it.</param>
internal sealed record SoleConsumer(string Member, bool IsExclusive, bool IsAwaited);
