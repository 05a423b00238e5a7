using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Network;
using Broker.Server.Partitions;
using Broker.Storage;
using Late = Broker.Server.Handlers.AnsweredBatch;

namespace Broker.Server.Handlers.Departing;

/// <summary>
/// Batches that came when this broker had handed their partitions over. Whatever else a client hears of them, it waits
/// for a timer of its own (librdkafka: 100 ms) before it sends them again; so they are passed on to who leads now, and
/// the client is told that they are written. Nothing was written here: none is written twice. Where the broker stops,
/// the client's connection ends with an answer, when nothing is under way: then it asks another broker who leads, and
/// nothing is lost that it would have to repeat.
/// </summary>
internal sealed class LateBatches(HandlerServices services)
{
    /// <summary>Of a broker that stays: who sends more is better told who leads.</summary>
    private const int MostUnderWay = 8;

    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(1);

    /// <summary>For a new leader to be known and ready; a client that waits longer may as well ask others.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// The same for a broker that stays. Whom it asked to lead it hears of in no time; of one that was elected because
    /// this broker is cut off it may not hear at all.
    /// </summary>
    private static readonly TimeSpan LimitWhereItStays = TimeSpan.FromMilliseconds(50);

    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(2);
    private readonly IClusterView _cluster = services.Cluster;
    private readonly Departure _departure = services.Departure;
    private readonly TimeProvider _time = services.Deadlines.Time;
    private readonly ConditionalWeakTable<ClientSession, Farewell> _farewells = [];
    private readonly MemoryBudget _memory = new(services.Options.Resources.ForwardingBytes);

    /// <summary>Leaders that have taken a late batch.</summary>
    private readonly ConcurrentDictionary<(string Topic, int Partition), LeaderView> _ready = new();

    /// <summary>
    /// Puts the new leaders' answers in the place of this broker's. What they don't take in time stays refused.
    /// </summary>
    /// <returns>Whether there are such answers.</returns>
    public async ValueTask<bool> PassOnAsync(ProduceRequest request, ProduceResponse response, RequestContext context)
    {
        bool isLeaving = _departure.IsUnderWay;
        if (!isLeaving && context.Session.InFlight > MostUnderWay)
            return false;

        List<Late> late = [.. Late.Of(request, response).Where(each =>
            each.Answer.ErrorCode == ErrorCode.NotLeaderOrFollower
            && (isLeaving || ReplicaOf(each) is { HasLedLately: true }))];
        if (late.Count == 0)
            return false;

        // A replica that has just lost its leadership may still show it.
        Dictionary<Late, LeaderView?> refused = late.ToDictionary(each => each, each => ReplicaOf(each)?.Leader);
        long begun = _time.GetTimestamp();
        await context.Session.UntilInOrderAsync(context.Frame);
        bool isPassedOn = false;

        // Once in any case: those before it may have taken all the time.
        do
        {
            // What this broker leads again has to come again, and so has what came behind it.
            late.RemoveAll(each => ReplicaOf(each)?.Leader is { } now
                && now.Leader == _cluster.Self && now != refused[each]);
            List<Led> led = [.. late.Select(each => new Led(each, LeaderOf(each))).Where(IsLedElsewhere)];

            // A leader that took a batch takes this one, too, and the next may follow at once. Any other may have been
            // elected just now and refuse this one yet: those behind it would overtake it.
            bool isPlaced = led.Count == late.Count && led.TrueForAll(IsReady);
            List<Led> answered = await AskAllAsync(led, isPlaced, request, context);
            isPassedOn |= answered.Count > 0;

            // To ask a broker again that takes none is in vain.
            late.RemoveAll(each => each.Answer.ErrorCode != ErrorCode.NotLeaderOrFollower
                || (led.Exists(one => one.Batch == each) && !answered.Exists(one => one.Batch == each)));
            if (late.Count == 0 || isPlaced)
                break;
            await Task.Delay(LookAgain, _time);
        }
        while (_time.GetElapsedTime(begun) < (isLeaving ? Limit : LimitWhereItStays));

        if (isPassedOn && isLeaving)
        {
            _farewells.GetValue(context.Session, session => new Farewell(session, services.Deadlines))
                .PassedOn(ProduceHandler.HearsLeaders(context));
        }

        return isPassedOn;
    }

    /// <returns>Those that their leaders have answered.</returns>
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
        return answered;
    }

    private async Task<List<Led>> AskAsync(
        BrokerId leader, List<Led> late, ProduceRequest request, RequestContext context)
    {
        List<Late> batches = [.. late.Select(each => each.Batch)];
        long bytes = batches.Sum(each => (long)each.Data.Records.Length);

        // Batches that are not forwarded keep their NOT_LEADER_OR_FOLLOWER, and the client sends them again.
        if (bytes > _memory.Capacity || !_memory.TryReserve(bytes))
            return [];
        try
        {
            PeerReply reply = await services.OtherBrokers.AskAsync(
                leader, PassedOnBatches.Write(batches, request, context), AnswerLimit);
            return PassedOnBatches.TryRead(reply, batches, context) ? late : [];
        }
        finally
        {
            _memory.Release(bytes);
        }
    }

    private bool IsLedElsewhere(Led late) =>
        late.Leader.Leader != BrokerId.None && late.Leader.Leader != _cluster.Self;

    private bool IsReady(Led late) =>
        _ready.TryGetValue((late.Batch.Topic, late.Batch.Data.Index), out LeaderView ready) && ready == late.Leader;

    private IPartition? ReplicaOf(Late late)
    {
        TopicImage? topic = _cluster.Image.FindTopic(late.Topic);
        return PartitionFinder.Find(services, topic, late.Data.Index, out IPartition? partition) == ErrorCode.None
            ? partition
            : null;
    }

    private LeaderView LeaderOf(in Late late) =>
        _cluster.Image.FindTopic(late.Topic) is { } topic && (uint)late.Data.Index < (uint)topic.Partitions.Count
            ? _cluster.LeaderOf(topic, late.Data.Index)
            : new LeaderView(BrokerId.None, default);

    private readonly record struct Led(Late Batch, LeaderView Leader);
}
