using Broker.Metadata;
using Broker.Server.Budgets;
using Broker.Server.Configuration;
using Broker.Server.Timing;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Broker.Server.Groups;

/// <summary>The dependencies that all group coordinators of a broker share.</summary>
internal sealed record GroupResources
{
    public required OffsetOptions Offsets { get; init; }

    public required GroupOptions Groups { get; init; }

    /// <summary>The current metadata, for group configs.</summary>
    public Func<ClusterImage> Image { get; init; } = () => ClusterImage.Empty;

    public StateBudgets Budgets { get; init; } = new();

    public required Deadlines Deadlines { get; init; }

    /// <summary>Returns an id that is unique across all brokers. Thread-safe.</summary>
    public required Func<Guid> NewId { get; init; }

    public required ILogger Logger { get; init => (field, Events) = (value, new GroupEvents(value)); }

    public GroupEvents Events { get; private init; } = new(NullLogger.Instance);

    public TimeProvider Time => Deadlines.Time;
}
