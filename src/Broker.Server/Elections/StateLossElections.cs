using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Controller;

namespace Broker.Server.Elections;

/// <summary>Lets replicas that have lost their checkpoint lead, on an operator's request. Thread-safe.</summary>
internal sealed class StateLossElections(
    IClusterView view, Func<PartitionId, Replica?> find, IPeerSender peers, TimeProvider time)
{
    public static readonly PeerCall<ImmutableArray<Handover>, ImmutableArray<ElectionOutcome>> Call =
        PreferredElections.Call with { Method = PeerMethods.AcceptStateLoss };

    private static readonly TimeSpan ElectionTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(50);

    /// <inheritdoc cref="IElections.ElectWithoutStateAsync"/>
    public async Task<ImmutableArray<ElectionOutcome>> ElectAsync(
        ImmutableArray<PartitionId> partitions, TimeSpan timeout, CancellationToken cancellation)
    {
        Dictionary<PartitionId, ElectionOutcome> outcomes = [];
        await Waiting.AllAsync(
            from id in partitions.Distinct()
            from broker in view.Image.FindPartition(id)?.Replicas ?? []
            group new Handover(id, broker) by broker into requests
            select SendAsync(requests.Key, [.. requests]));
        return [.. partitions.Select(id => outcomes.GetValueOrDefault(id, ElectionOutcome.NotNeeded))];

        async Task SendAsync(BrokerId broker, ImmutableArray<Handover> requests)
        {
            ImmutableArray<ElectionOutcome> results = broker == view.Self
                ? await AcceptAsync(requests, cancellation)
                : await peers.SendAsync(broker, Call, requests, timeout, cancellation) is { IsOk: true } reply
                ? reply.Value
                : [];
            lock (outcomes)
            {
                foreach ((Handover request, ElectionOutcome result) in requests.Zip(results))
                {
                    if (result == ElectionOutcome.Elected)
                        outcomes[request.Partition] = result;
                    else if (result == ElectionOutcome.TimedOut)
                        outcomes.TryAdd(request.Partition, result);
                }
            }
        }
    }

    /// <summary>Accepts the loss for this broker's waiting replicas, and waits until they have a leader.</summary>
    public async Task<ImmutableArray<ElectionOutcome>> AcceptAsync(
        ImmutableArray<Handover> requests, CancellationToken cancellation)
    {
        HashSet<PartitionId> accepted = [];
        foreach (PartitionId id in requests.Select(request => request.Partition))
        {
            if (find(id) is { Status.LacksState: true } replica && !HasLeader(id) && accepted.Add(id))
                replica.AcceptStateLoss();
        }

        long began = time.GetTimestamp();
        while (!accepted.All(HasLeader) && time.GetElapsedTime(began) < ElectionTimeout)
            await Task.Delay(Poll, time, cancellation);
        return [.. requests.Select(request => !accepted.Contains(request.Partition) ? ElectionOutcome.NotNeeded
            : HasLeader(request.Partition) ? ElectionOutcome.Elected
            : ElectionOutcome.TimedOut)];
    }

    private bool HasLeader(PartitionId id) => find(id) is { } replica && replica.Status.Leader != BrokerId.None;
}
