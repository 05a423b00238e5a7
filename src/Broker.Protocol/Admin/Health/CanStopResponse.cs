namespace Broker.Protocol.Admin.Health;

/// <param name="Blockers">Empty if the brokers can be stopped.</param>
internal sealed record CanStopResponse(IReadOnlyList<StopBlocker> Blockers);
