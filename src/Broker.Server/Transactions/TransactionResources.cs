using Broker.Model;
using Broker.Server.Budgets;
using Broker.Server.Timing;
using Broker.Server.Transactions.Ending;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Transactions;

/// <summary>What all transaction coordinators of a broker share.</summary>
internal sealed record TransactionResources
{
    /// <summary>After so long the outcome of a write is told as not known.</summary>
    public required TimeSpan WriteTimeout { get; init; }

    public StateBudgets Budgets { get; init; } = new();

    public required Deadlines Deadlines { get; init; }

    /// <summary>A producer id that nobody else has or will have; null while none can be had.</summary>
    public required Func<CancellationToken, ValueTask<ProducerId?>> NextProducerId { get; init; }

    public required MarkerWriter Markers { get; init; }

    /// <summary>Whether the feature level lets a transaction begin while the previous one is being ended.</summary>
    public Func<bool> AllowsOverlap { get; init; } = () => false;

    public CommitPause Pause { get; } = new();

    public required ILogger Logger { get; init; }

    public TimeProvider Time => Deadlines.Time;
}
