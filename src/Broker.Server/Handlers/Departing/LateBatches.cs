using System.Collections.Concurrent;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Partitions;
using Broker.Server.Services;
using Broker.Storage;
using Late = Broker.Server.Handlers.ProduceEntry;

namespace Broker.Server.Handlers.Departing;

/// <summary>
/// Forwards batches that arrive after a leadership transfer to the new leader, in the order of their connection. They
/// were not appended here, so none is written twice.
/// </summary>
internal sealed class LateBatches(
    IClusterView cluster,
    PartitionFinder finder,
    IPeerSender peers,
    ControlledShutdown shutdown,
    MemoryBudget memory,
    TimeProvider time)
{
    /// <summary>The latest leader of each partition that has accepted a forwarded batch.</summary>
    private readonly ConcurrentDictionary<(string Topic, int Partition), LeaderView> _ready = new();

    /// <summary>
    /// The latest leader of each partition for which a forwarded batch timed out. Clients retry a timeout on the same
    /// broker, so further attempts would keep them here.
    /// </summary>
    private readonly ConcurrentDictionary<(string Topic, int Partition), LeaderView> _timedOut = new();

    /// <summary>
    /// Forwards the rejected batches, and replaces their results with those of the new leaders. A batch that no leader
    /// accepts in time keeps its error.
    /// </summary>
    /// <returns>Whether any result was replaced.</returns>
    public async ValueTask<bool> PassOnAsync(ProduceRequest request, ProduceResponse response, RequestContext context)
    {
        bool isLeaving = shutdown.IsInProgress;
        ShutdownOptions options = shutdown.Options;
        if (!isLeaving && context.Session.InFlight > options.MaxForwardedInFlight)
            return false;

        // Forwarding would keep the clients' records on the slow broker that has just given up its leaderships.
        if (!isLeaving && cluster.HasStalledDisk(cluster.Self))
            return false;

        List<Late> late = [.. Late.Of(request, response).Where(each =>
            each.Answer.ErrorCode == ErrorCode.NotLeaderOrFollower
            && (isLeaving || (ReplicaOf(each) is { HasLedLately: true } && !HasTimedOut(each))))];
        if (late.Count == 0)
            return false;

        // A replica that has just lost its leadership may still show it.
        Dictionary<Late, LeaderView?> refused = late.ToDictionary(each => each, each => ReplicaOf(each)?.Leader);
        long begun = time.GetTimestamp();
        await context.Session.UntilInOrderAsync(context.Frame);
        bool isPassedOn = false;

        // At least one attempt, because waiting for the earlier requests may have used up the time.
        do
        {
            // If this broker leads the partition again, the client must resend the batch and those after it.
            late.RemoveAll(each => ReplicaOf(each)?.Leader is { } now
                && now.Leader == cluster.Self && now != refused[each]);
            List<Led> led = [.. late.Select(each => new Led(each, LeaderOf(each))).Where(IsLedElsewhere)];

            // A leader that has accepted a forwarded batch will accept this one too, so the next request may follow at
            // once. Any other leader may be newly elected and still reject it, and later batches would then overtake
            // it.
            bool isPlaced = led.Count == late.Count && led.TrueForAll(IsReady);
            List<Led> answered = await AskAllAsync(led, isPlaced, request, context);
            isPassedOn |= answered.Count > 0;

            // Retries only NOT_LEADER_OR_FOLLOWER, and not at a broker that did not serve the forwarded request.
            late.RemoveAll(each => each.Answer.ErrorCode != ErrorCode.NotLeaderOrFollower
                || (led.Exists(one => one.Batch == each) && !answered.Exists(one => one.Batch == each)));
            if (late.Count == 0 || isPlaced)
                break;
            await Task.Delay(options.PollInterval, time);
        }
        while (time.GetElapsedTime(begun) < (isLeaving ? options.TransferTimeout : options.QuietPeriod));

        return isPassedOn;
    }

    /// <returns>The batches whose results were replaced.</returns>
    private async ValueTask<List<Led>> AskAllAsync(
        List<Led> led, bool isPlaced, ProduceRequest request, RequestContext context)
    {
        List<Task<List<Led>>> asked = [.. led
            .GroupBy(each => each.Leader.Leader)
            .Select(theirs => AskAsync(theirs.Key, [.. theirs], request, context))];
        if (isPlaced)
            context.Session.Placed(context.Frame);

        List<Led> answered = [];
        foreach (Task<List<Led>> theirs in asked)
            answered.AddRange(await theirs);

        foreach (Led each in answered.Where(each => each.Batch.Answer.ErrorCode == ErrorCode.None))
            _ready[(each.Batch.Topic, each.Batch.Data.Index)] = each.Leader;
        foreach (Led each in answered.Where(each => each.Batch.Answer.ErrorCode == ErrorCode.RequestTimedOut))
            _timedOut[(each.Batch.Topic, each.Batch.Data.Index)] = each.Leader;
        return answered;
    }

    private async Task<List<Led>> AskAsync(
        BrokerId leader, List<Led> late, ProduceRequest request, RequestContext context)
    {
        List<Late> batches = [.. late.Select(each => each.Batch)];
        long bytes = batches.Sum(each => (long)each.Data.Records.Length);

        // Batches that are not forwarded keep their NOT_LEADER_OR_FOLLOWER, and the client sends them again.
        if (bytes > memory.Capacity || !memory.TryReserve(bytes))
            return [];
        try
        {
            ReadOnlyMemory<byte> body =
                ForwardingEnvelope.Wrap(context.Session.Client, ForwardedBatches.Write(batches, request, context).Span);
            PeerResult<ReadOnlyMemory<byte>> reply = await peers.SendAsync(
                leader, ForwardedRequests.Call, body, shutdown.Options.RequestTimeout, CancellationToken.None);
            return ForwardedBatches.TryRead(reply, batches, context) ? late : [];
        }
        finally
        {
            memory.Release(bytes);
        }
    }

    private bool IsLedElsewhere(Led late) =>
        late.Leader.Leader != BrokerId.None && late.Leader.Leader != cluster.Self;

    private bool IsReady(Led late) =>
        _ready.TryGetValue((late.Batch.Topic, late.Batch.Data.Index), out LeaderView ready) && ready == late.Leader;

    private bool HasTimedOut(Late late) =>
        _timedOut.TryGetValue((late.Topic, late.Data.Index), out LeaderView leader) && leader == LeaderOf(late);

    private IPartition? ReplicaOf(Late late)
    {
        TopicImage? topic = cluster.Image.FindTopic(late.Topic);
        return finder.Find(topic, late.Data.Index, out IPartition? partition) == ErrorCode.None
            ? partition
            : null;
    }

    private LeaderView LeaderOf(in Late late) =>
        cluster.Image.FindTopic(late.Topic) is { } topic && (uint)late.Data.Index < (uint)topic.Partitions.Count
            ? cluster.LeaderOf(topic, late.Data.Index)
            : new LeaderView(BrokerId.None, default);

    private readonly record struct Led(Late Batch, LeaderView Leader);
}
