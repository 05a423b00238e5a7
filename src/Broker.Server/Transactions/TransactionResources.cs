using Broker.Model;
using Broker.Server.Budgets;
using Broker.Server.Partitions;
using Broker.Server.Timing;
using Broker.Server.Transactions.Ending;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Transactions;

/// <summary>The dependencies that all transaction coordinators of a broker share.</summary>
internal sealed record TransactionResources
{
    /// <summary>A write times out after this long, with an unknown outcome.</summary>
    public required TimeSpan WriteTimeout { get; init; }

    public StateBudgets Budgets { get; init; } = new();

    public required Deadlines Deadlines { get; init; }

    /// <summary>Allocates a producer id that is unique in the cluster; null if that is not possible now.</summary>
    public required Func<CancellationToken, ValueTask<ProducerId?>> NextProducerId { get; init; }

    /// <summary>Whether a producer id is from before the last recovery.</summary>
    public Func<ProducerId, bool> IsRetired { get; init; } = _ => false;

    public required MarkerWriter Markers { get; init; }

    /// <summary>Delays EndTxn requests.</summary>
    public BackupPause Pause { get; } = new();

    public required ILogger Logger { get; init; }

    public TimeProvider Time => Deadlines.Time;
}
