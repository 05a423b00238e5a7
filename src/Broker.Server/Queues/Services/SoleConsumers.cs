using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Server.Controller;
using Broker.Server.Queues.Consumers;
using Broker.Server.Queues.State;
using Broker.Server.Security;

namespace Broker.Server.Queues.Services;

/// <summary>
/// Enforces exclusive and single active consumers across a topic's partitions. Thread-safe.
/// </summary>
/// <remarks>
/// A leader admits a sole consumer after three steps: it reserves its own partition, it reserves all others and finds
/// no other member's locks there, and its own reservation is still in place. Of two concurrent claims, at least one
/// therefore fails, and a new leader repeats the steps. A survey before them only keeps a live consumer in its place.
/// A group without such consumers makes no calls, except for one survey when it first reads a partition.
/// </remarks>
internal sealed class SoleConsumers(IClusterView cluster, ConsumerLeaders leaders)
{
    /// <summary>The error of an exclusive consumer that has rivals, and of a consumer that one keeps out.</summary>
    public const ErrorCode Refused = ErrorCode.GroupMaxSizeReached;

    public ConsumerLeaders Leaders => leaders;

    /// <summary>Whether the member may acquire now. If so, the caller must end the acquisition.</summary>
    public static bool TryBeginAcquisition(SharePart part) =>
        part.IsAdmitted && (part.Presence is null || part.Share!.Consumers.Admits(part.Presence, begins: true));

    public static void Exit(List<SharePart> parts) =>
        parts.ForEach(static part => part.Consumers?.Exit(part.Presence!));

    /// <summary>Registers the round's member in the partitions that it fetches, until <see cref="Exit"/>.</summary>
    public void Enter(in CallContext call, ShareRound round, List<SharePart> parts)
    {
        if (round.Consumer is not { } identity)
            return;
        foreach (SharePart part in parts)
        {
            part.Presence = part.Share!.Consumers.Enter(round.ConsumerId, identity, call);
            part.Delivery.Acquisition.Consumer = part.Presence;
        }
    }

    /// <summary>Sets each part's admission, or its error. Returns whether the member stands by in any.</summary>
    /// <param name="attaches">The member takes no records, so it does not become the single active consumer.</param>
    public async ValueTask<bool> AdmitAsync(ShareRound round, List<SharePart> parts, bool attaches = false)
    {
        attaches &= round.Consumer is not { IsExclusive: true };
        bool isAdmitted = true;
        foreach (SharePart part in parts)
            isAdmitted &= part.IsAdmitted = IsAdmitted(part, attaches);
        if (isAdmitted)
            return false;

        foreach (IGrouping<TopicId, SharePart> waiting in parts.FindAll(IsUndecided).GroupBy(part => part.Topic!.Id))
        {
            if (cluster.Image.FindTopic(waiting.Key) is { } topic)
                await ClaimAsync(round, topic, [.. waiting], attaches);
        }

        foreach (SharePart part in parts.FindAll(IsUndecided))
            part.IsAdmitted = IsAdmitted(part, attaches);
        return parts.Exists(static part => !part.IsAdmitted);
    }

    /// <summary>The queue's exclusive or single active consumer; null if it has none, or that is unknown.</summary>
    public async Task<ActiveConsumer?> DescribeAsync(string queue)
    {
        if (cluster.Image.FindTopic(queue) is not { } topic)
            return null;
        PartitionView[] views = await leaders.SurveyAsync(queue, topic, "");
        return PartitionView.IncumbentOf(views) is { } active
            && Array.Find(views, each => each.Sole == active.Sole && each.ClientId is not null) is { } sole
            ? new(sole.ClientId!, sole.Host ?? "", sole.IsExclusive)
            : null;
    }

    private static bool IsUndecided(SharePart part) =>
        part is { IsAdmitted: false, Presence.HasLeft: false, Error: ErrorCode.None, Share.IsReplicated: true }
        && !part.Consumers!.IsOutranked(part.Presence);

    private static void Refuse(SharePart[] parts, ErrorCode code, string message)
    {
        foreach (SharePart part in parts)
            (part.Error, part.Message, part.Presence!.IsRefused) = (code, message, true);
    }

    private static string NameOf(PartitionView sole) => sole.ClientId is { } id
        ? $", client '{string.Concat(id.Take(100).Select(c => char.IsControl(c) ? '?' : c))}' at {sole.Host}"
        : "";

    private bool IsAdmitted(SharePart part, bool attaches)
    {
        // A standby reads nothing, so nothing else would notice that the leadership has ended.
        if (part is { Presence: not null, Share.IsClosed: true })
        {
            part.Error = ErrorCode.NotLeaderOrFollower;
            return false;
        }

        if (part.Presence is not { } presence)
            return !part.Share!.Consumers.IsReserved;

        // The jobs that it does not match would wait for ever, while a standby could take them.
        if (part.Delivery.Acquisition.Selector is not null && part.Share!.Config.HasSingleActiveConsumer)
        {
            Refuse([part], ErrorCode.InvalidRequest, "A single active consumer receives all jobs. Remove the selector, "
                + $"or set {ShareConfigTable.SingleActiveConsumer}=false.");
            return false;
        }

        return attaches ? !part.Consumers!.MayHaveExclusive : part.Consumers!.Admits(presence, begins: false);
    }

    private async Task ClaimAsync(ShareRound round, TopicImage topic, SharePart[] parts, bool attaches)
    {
        (string group, string member) = (round.Group, round.ConsumerId);
        ConsumerIdentity identity = round.Consumer!.Value;
        bool needsSole = identity.IsExclusive || (!attaches && parts[0].Share!.Config.HasSingleActiveConsumer);
        PartitionView? local = parts.Select(part => part.Consumers!.View(member))
            .FirstOrDefault(each => each is { IsConfirmed: true, State: >= SoleState.Live } && each.Sole != member);
        PartitionView[] views = local is not null && (needsSole || local.IsExclusive)
            ? [local]
            : await leaders.SurveyAsync(group, topic, member);
        PartitionView? incumbent = PartitionView.IncumbentOf(views.Where(each => needsSole || each.IsExclusive));
        if (incumbent is not null && incumbent.Sole != member)
        {
            if (incumbent.State == SoleState.Awaited || !(incumbent.IsExclusive || identity.IsExclusive))
                return;
            Refuse(parts, Refused, incumbent.IsExclusive
                ? $"'{group}' has an exclusive consumer{NameOf(incumbent)}. Stop it, or retry after it has left."
                : $"'{group}' has a consumer{NameOf(incumbent)}. Stop it before starting an exclusive one.");
        }
        else if (!needsSole)
        {
            // An unavailable partition must not stop the ordinary consumers of the others.
            Array.ForEach(parts, part => part.Consumers!.Open(views[part.Index].Sole));
        }
        else if (identity.IsExclusive && incumbent is null && views.Any(each => each.HasRivals))
        {
            Refuse(parts, Refused, $"'{group}' has other consumers. Stop them before starting an exclusive one.");
        }
        else if (PartitionView.AreComplete(views))
        {
            SoleConsumer claim = new(member, identity.IsExclusive, identity.Lifetime != ConsumerLifetime.Request);
            await ReserveAsync(group, topic, parts, claim, views);
        }
    }

    private async Task ReserveAsync(
        string group, TopicImage topic, SharePart[] parts, SoleConsumer claim, PartitionView[] views)
    {
        long?[] versions = Array.ConvertAll(
            parts, part => part.Consumers!.Reserve(claim, views[part.Index].Sole, views.Length));

        // Even if that failed: the other members must stop acquiring everywhere, or their locks might never end.
        if (!await leaders.ReserveAsync(group, topic, claim, views))
            return;
        foreach ((SharePart part, long? version) in parts.Zip(versions))
        {
            if (version is not null)
                part.Consumers!.Confirm(version.Value);
        }
    }
}
