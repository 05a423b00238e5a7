using System.Collections.Immutable;
using Broker.Model;

namespace Broker.Server.Elections;

/// <summary>
/// Runs leader elections on request. Thread-safe.
/// </summary>
internal interface IElections
{
    /// <summary>
    /// Transfers leadership to the preferred replicas, and returns one outcome per partition, in order. With
    /// <see cref="ElectionOutcome.Elected"/>, this broker already sees the new leader.
    /// </summary>
    Task<ImmutableArray<ElectionOutcome>> ElectPreferredAsync(
        ImmutableArray<PartitionId> partitions, TimeSpan timeout, CancellationToken cancellation);

    /// <summary>
    /// Lets leaderless partitions elect a replica that has lost its checkpoint. Returns one outcome per partition:
    /// Elected, TimedOut, or NotNeeded if no reachable replica is waiting for its state.
    /// </summary>
    Task<ImmutableArray<ElectionOutcome>> ElectWithoutStateAsync(
        ImmutableArray<PartitionId> partitions, TimeSpan timeout, CancellationToken cancellation) =>
        Task.FromResult(ImmutableArray.CreateRange(partitions, _ => ElectionOutcome.NotNeeded));
}
