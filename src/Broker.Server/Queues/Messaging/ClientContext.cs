using Broker.Replication;
using Broker.Server.Routing;
using Broker.Server.Security;
using Broker.Storage;

namespace Broker.Server.Queues.Messaging;

/// <summary>
/// What the consumers, publishers and transactions of one connection share. They all run in its <see cref="Serial"/>.
/// </summary>
/// <param name="Protocol">The name under which its consumers are listed.</param>
internal sealed record ClientContext(
    CallContext Caller, string Protocol, IRouter Router, ConsumerRegistry Consumers, TimeProvider Time)
{
    /// <summary>The connection's memory for unsettled messages and open transactions.</summary>
    public required Lease State { get; init; }

    /// <summary>Messages on their way to a client. While it is full, fetches wait.</summary>
    public required MemoryBudget Transit { get; init; }

    /// <summary>Receives the work that nothing awaits, and closes the connection if that fails.</summary>
    public required Action<Task> Guard { get; init; }

    /// <summary>Returns early if the token is cancelled.</summary>
    public Task DelayAsync(TimeSpan time, CancellationToken stop) => Waiting.FirstAsync(Task.Delay(time, Time, stop));

    /// <summary>Waits until the caller is within a byte-rate quota again.</summary>
    public Task ThrottleAsync(ICallerSession session, string quota, CancellationToken stop) =>
        session.Charge(quota, 0) is { Ticks: > 0 } pause ? DelayAsync(pause, stop) : Task.CompletedTask;
}
