using System.Runtime.ExceptionServices;
using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Controller.Messages;

namespace Broker.Server.Controller;

/// <summary>
/// Serializes the metadata leader's decisions. Each is made on an image that includes all earlier ones, and is
/// committed only in the term in which it was made. Those of one <see cref="DecisionKind"/> that arrive during a commit
/// share the next entry. On any other broker it returns NotLeader. Thread-safe.
/// </summary>
/// <param name="review">Every decision passes it, whichever component has made it.</param>
internal sealed class DecisionQueue(BrokerId self, IMetadataLog log, RecordReview review)
{
    /// <summary>An entry takes no further decision once it is this large.</summary>
    public const int BatchBytes = 256 << 10;

    // Only this broker proposes in its term, but entries of the previous term may still be applied in between.
    private const int Tries = 3;

    private readonly Turns _turn = new(1);
    private readonly Lock _gate = new();

    /// <summary>The requests that no batch has taken, in order of arrival.</summary>
    private readonly LinkedList<Request> _waiting = [];

    /// <summary>False below <see cref="FeatureLevel.Floor"/>, where the leader commits only the raise.</summary>
    public bool Leads => IsLeader(log.Leadership);

    /// <summary>Completes every decision before its review.</summary>
    public SettingsKeeper? Keeper { private get; init; }

    public Task<ControllerReply> DecideAsync(Func<ClusterImage, Decision> decide, CancellationToken cancellation) =>
        DecideAsync(DecisionKind.Exclusive, decide, cancellation);

    /// <param name="decide">May be called more than once, and on the thread of another caller.</param>
    public async Task<ControllerReply> DecideAsync(
        DecisionKind kind, Func<ClusterImage, Decision> decide, CancellationToken cancellation)
    {
        var own = new LinkedListNode<Request>(new(kind, image => Reviewed(image, decide(image))));
        lock (_gate)
            _waiting.AddLast(own);
        try
        {
            await _turn.EnterAsync(cancellation);
        }
        catch (OperationCanceledException)
        {
            _ = TryTake(own);
            throw;
        }

        try
        {
            if (TryTake(own))
                await CommitAsync([own.Value], cancellation);
            own.Value.Failure?.Throw();
            return own.Value.Reply;
        }
        finally
        {
            _turn.Leave();
        }
    }

    /// <summary>
    /// Returns whether this broker has committed the raise to <see cref="FeatureLevel.Floor"/>. A broker appears as the
    /// leader only once it has applied its whole log, which may end with an earlier leader's raise.
    /// </summary>
    public async Task<bool> RaiseToFloorAsync(CancellationToken cancellation)
    {
        MetadataLeadership leadership = log.Leadership;
        return leadership.Leader == self && log.Image.Level < FeatureLevel.Floor
            && await log.ProposeAsync(leadership.Term, [new FeatureLevelRaised(FeatureLevel.Floor)], cancellation)
                is { Status: ProposeStatus.Committed };
    }

    private bool IsLeader(MetadataLeadership leadership) =>
        leadership.Leader == self && log.Image.Level >= FeatureLevel.Floor;

    private Decision Reviewed(ClusterImage image, Decision decision) =>
        (Keeper?.Complete(image, decision) ?? decision).Reviewed(image, review);

    private bool TryTake(LinkedListNode<Request> node)
    {
        lock (_gate)
        {
            if (node.List is null)
                return false;
            _waiting.Remove(node);
            return true;
        }
    }

    private bool TryExtend(List<Request> batch)
    {
        lock (_gate)
        {
            if (_waiting.First?.Value is not { } next || next.Kind == DecisionKind.Exclusive
                || next.Kind != batch[0].Kind)
            {
                return false;
            }

            _waiting.RemoveFirst();
            batch.Add(next);
            return true;
        }
    }

    /// <summary>Adds waiting requests to the batch, and sets all replies. An exception leaves them Unknown.</summary>
    private async Task CommitAsync(List<Request> batch, CancellationToken cancellation)
    {
        for (int left = Tries; left > 0; left--)
        {
            MetadataLeadership leadership = log.Leadership;
            if (!IsLeader(leadership))
            {
                batch.ForEach(each => each.Reply = new(ControllerStatus.NotLeader));
                return;
            }

            ClusterImage image = log.Image;
            List<Decision> decisions = Decide(image, batch);
            MetadataRecord[] records = [.. decisions.SelectMany(each => each.Records)];
            ProposeOutcome outcome = records.Length == 0
                ? ProposeOutcome.Committed(image.Index)
                : await log.ProposeAsync(leadership.Term, records, cancellation);
            if (outcome.Status == ProposeStatus.Conflict)
                continue;

            // A refusal waits for the commit too, because it may rest on an earlier decision of the batch.
            foreach ((Request request, Decision decision) in batch.Zip(decisions))
            {
                request.Reply = outcome.Status switch
                {
                    ProposeStatus.Committed => decision.Reply with { Index = outcome.Index },
                    ProposeStatus.Unknown when decision.Records.Count > 0 => new(ControllerStatus.Unknown),
                    _ => new(ControllerStatus.NotLeader),
                };
            }

            return;
        }
    }

    private List<Decision> Decide(ClusterImage image, List<Request> batch)
    {
        List<Decision> decisions = [];
        int bytes = 0;
        do
        {
            Decision decision = batch[decisions.Count].Decide(ref image);
            decisions.Add(decision);
            bytes += decision.Records.Count == 0 ? 0 : RecordCodec.Encode(decision.Records).Length;
        }
        while (decisions.Count < batch.Count || (bytes < BatchBytes && TryExtend(batch)));
        return decisions;
    }

    /// <summary>Only the holder of the turn changes it or reads its outcome.</summary>
    private sealed class Request(DecisionKind kind, Func<ClusterImage, Decision> decide)
    {
        public DecisionKind Kind => kind;

        public ControllerReply Reply { get; set; } = new(ControllerStatus.Unknown);

        public ExceptionDispatchInfo? Failure { get; private set; }

        /// <summary>Advances the image. A decision that throws or does not apply affects no other.</summary>
        public Decision Decide(ref ClusterImage image)
        {
            Failure = null;
            try
            {
                Decision decision = decide(image);
                if (kind != DecisionKind.Exclusive && decision.Records.Count > 0)
                    image = image.Apply(decision.Records, image.Index + 1);
                return decision;
            }
            catch (MetadataRecordException)
            {
                return new([], new(ControllerStatus.Unknown));
            }
            catch (Exception failure)
            {
                Failure = ExceptionDispatchInfo.Capture(failure);
                return new([], new(ControllerStatus.Unknown));
            }
        }
    }
}
