using Broker.Client.Groups;
using Broker.Model;

namespace Broker.Cli.Commands.Perf;

/// <summary>The members of one temporary group. Disposal closes them.</summary>
internal interface IGroupLoad : IAsyncDisposable
{
    string Id { get; }

    Receipts Receipts { get; }

    /// <summary>Creates the group at these offsets.</summary>
    Task CreateAsync(IReadOnlyList<OffsetReset> starts, CancellationToken token);

    /// <summary>Starts the members. Each reads until the token is cancelled.</summary>
    Task[] Start(string topic, int members, CancellationToken token);

    /// <summary>The size of each member's assignment; null for a member that has not joined.</summary>
    int?[] AssignmentSizes();

    Task<bool> HasReachedAsync(IReadOnlyDictionary<TopicPartition, Offset> ends, CancellationToken token);
}
