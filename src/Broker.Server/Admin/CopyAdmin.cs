using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin.Copying;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Server.Controller.Messages;
using Broker.Server.Routing;
using Broker.Server.Routing.Requests;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Admin;

/// <summary>
/// Begins, takes over and ends the copies of other clusters' topics (docs/design/administration.md). Thread-safe.
/// </summary>
internal sealed class CopyAdmin(
    IClusterView cluster, ControllerClient controller, LogRequests logs, Authorizer authorizer, AuditLog audit,
    LiveOptions options, TimeProvider time)
{
    private const string HasData =
        "it exists in the target, and holds other data; delete it there, or leave it out with --exclude";

    private const int MaxClusterIdLength = 255;

    /// <summary>The owner of an abandoned copy. That of a run is positive.</summary>
    private const long NoOwner = -1;

    public async Task<CopyList> ListAsync(CallContext call, ListCopiesRequest request)
    {
        ClusterImage image = await cluster.CatchUpAsync(call);
        return new(
        [
            .. from each in image.TopicCopies
               let name = image.FindTopic(each.Key)!.Name
               where authorizer.CanSeeTopic(call, name)
               let copy = each.Value
               select new CopyState(
                   name, each.Key.Value, copy.SourceCluster, copy.SourceTopic.Value, copy.Owner, copy.NeedsKeyCheck,
                   copy.CutoverEnd),
        ]);
    }

    public async Task<CopyRefusals> ChangeAsync(CallContext call, ChangeCopiesRequest request)
    {
        if (request.Copies.Count > ChangeCopiesRequest.MaxCopies || !Enum.IsDefined(request.Action)
            || request.Copies.Any(each => each is not { Owner: not 0, SourceCluster.Length: <= MaxClusterIdLength })
            || DuplicateNames.In(request.Copies.Select(each => each.Topic)).Count > 0)
        {
            throw new AdminException(
                ErrorCode.InvalidRequest,
                $"Name at most {ChangeCopiesRequest.MaxCopies} different topics, each with its source and owner.");
        }

        if (request.Copies.FirstOrDefault(each => !CopyOrigins.IsValid(each)) is { } invalid)
        {
            throw new AdminException(
                ErrorCode.InvalidRequest,
                $"The source of topic '{invalid.Topic}' must have a leader epoch of 0 to {TopicOrigin.MaxSourceEpoch}, "
                + $"and at most {OffsetGaps.MaxCount} ascending offset gaps in a partition.");
        }

        // These two only surround the topic's deletion.
        bool isOfDeletion = request.Action is CopyAction.Abandon or CopyAction.Resume;
        foreach (CopyState each in request.Copies)
        {
            AdminException.ThrowIfFailed(isOfDeletion
                ? authorizer.Denial(call, AclOperation.Delete, Resource.Topic(each.Topic))
                : authorizer.DenialOfCopy(call, each.Topic));
        }

        ClusterImage image = await cluster.CatchUpAsync(call);
        Dictionary<string, string> refusals = [];
        List<Change> changes = [];
        foreach (CopyState wanted in request.Copies)
        {
            TopicImage? topic = image.FindTopic(wanted.Topic);
            TopicCopyState? current = image.TopicCopies.GetValueOrDefault(new(wanted.Id));
            if (topic?.Id.Value != wanted.Id)
                refusals[wanted.Topic] = "it was deleted in the target";
            else if (RefusalOf(request.Action, wanted, current, image) is { } refusal)
                refusals[wanted.Topic] = refusal;
            else
                changes.Add(new(topic, wanted, new(topic.Id, current, StateAfter(request.Action, wanted, current))));
        }

        // The first check keeps a topic in use from refusing its writers. The second finds a write between the two.
        changes = [.. changes.Except(await FindUsedAsync(call, changes, refusals))];
        changes = await AddOriginsAsync(call, image, request.Action, changes);
        await CommitAsync(call, request.Action, changes);
        await CommitAsync(call, CopyAction.Release, (await FindUsedAsync(call, changes, refusals))
            .ConvertAll(each => each with { Step = Undo(each.Step) }));
        return new(refusals);

        static ChangeTopicCopy Undo(ChangeTopicCopy claim) =>
            new(claim.Topic, claim.After, null, Gaps: claim.Gaps is null ? null : []);
    }

    private static string? RefusalOf(
        CopyAction action, CopyState wanted, TopicCopyState? current, ClusterImage image) =>
        (action, current) switch
        {
            (CopyAction.Claim, null) =>
                GeneratedTopics.IsOfBroker(wanted.Topic) || image.TopicRestores.ContainsKey(new(wanted.Id))
                    ? HasData
                    : null,
            (CopyAction.Release, null) => null,
            (_, null) => "it is not a copy, or its copy was cancelled",
            _ when current.SourceCluster != wanted.SourceCluster =>
                $"it is a copy from another cluster, {current.SourceCluster}; check --from",
            _ when current.SourceTopic.Value != wanted.SourceTopic =>
                "it was deleted and created again in the source; delete it in the target, and copy it again",
            (CopyAction.Claim or CopyAction.CutOver, { Owner: NoOwner }) =>
                "its copy is being cancelled; finish that with 'broker migrate cancel'",
            (CopyAction.CutOver or CopyAction.Release, { CutoverEnd: null })
                when image.Level < FeatureLevel.TopicOrigins =>
                "the target's upgrade is not finalized, so clients can miss records; run 'broker cluster finalize'",
            (CopyAction.CutOver, { NeedsKeyCheck: true }) =>
                "the copy has yet to check that compaction removed no tombstone before it was copied",
            (CopyAction.CutOver, _) => wanted.CutoverEnd is null ? "the request has no end offsets" : null,
            (_, { CutoverEnd: not null }) => "it is already cut over",
            (CopyAction.Claim or CopyAction.Release or CopyAction.Abandon or CopyAction.Resume, _) => null,
            _ => current.Owner == wanted.Owner ? null : "another run of the copy has taken it over",
        };

    private static TopicCopyState? StateAfter(CopyAction action, CopyState wanted, TopicCopyState? current) =>
        action switch
        {
            CopyAction.Claim =>
                new(wanted.SourceCluster, new(wanted.SourceTopic), wanted.Owner, current?.NeedsKeyCheck == true),
            CopyAction.RequireKeyCheck => current! with { NeedsKeyCheck = true },
            CopyAction.PassKeyCheck => current! with { NeedsKeyCheck = false },
            CopyAction.CutOver => current! with { CutoverEnd = current.CutoverEnd ?? wanted.CutoverEnd },
            CopyAction.Abandon => current! with { Owner = NoOwner },
            CopyAction.Resume => current! with { Owner = Math.Abs(wanted.Owner) },
            _ => null,
        };

    private async Task<List<Change>> AddOriginsAsync(
        CallContext call, ClusterImage image, CopyAction action, List<Change> changes)
    {
        CopyOrigins origins = new(image, options.At(image).Topics.Configs, time.GetUtcNow().ToUnixTimeMilliseconds());
        IEnumerable<TopicImage> opened = changes.Where(each => CopyOrigins.Opens(each.Step)).Select(each => each.Topic);
        Dictionary<TopicPartition, long> ends =
            await FindEndsAsync(call, [.. opened.SelectMany(origins.PartitionsWithGaps)]);
        return changes.ConvertAll(each => each with
        {
            Step = action == CopyAction.Claim ? origins.Claim(each.Step, each.Topic, each.Wanted)
                : CopyOrigins.Opens(each.Step) ? origins.Open(each.Step, each.Topic, each.Wanted, ends)
                : each.Step,
        });
    }

    private async Task<Dictionary<TopicPartition, long>> FindEndsAsync(CallContext call, TopicPartition[] partitions)
    {
        Dictionary<TopicPartition, long> ends = await logs.FindOffsetsAsync(call, partitions, ReadPosition.Latest);
        return partitions.Except(ends.Keys).ToArray() is [var leaderless, ..]
            ? throw new AdminException(ErrorCode.LeaderNotAvailable, $"{leaderless} has no reachable leader.")
            : ends;
    }

    /// <summary>Finds the new copies whose topics have ever had a record, and adds their refusals.</summary>
    private async Task<List<Change>> FindUsedAsync(
        CallContext call, List<Change> changes, Dictionary<string, string> refusals)
    {
        List<Change> begun = changes.FindAll(each => each.Step is { Before: null, After: not null });

        // An empty dead-letter topic is in use if its queue is.
        ClusterImage image = cluster.Image;
        (string Name, TopicImage Queue)[] senders =
        [
            .. from each in begun
               let queue = image.FindQueue(DeadLetterReferences.FindUser(image, each.Topic.Name, except: "") ?? "")
               where queue is not null && image.RunningCopyOf(queue.Id) is null
               select (each.Topic.Name, queue.Topic!),
        ];
        TopicPartition[] all =
        [
            .. from topic in begun.Select(each => each.Topic).Concat(senders.Select(each => each.Queue))
                   .DistinctBy(each => each.Id)
               from index in Enumerable.Range(0, topic.Partitions.Count)
               select new TopicPartition(topic.Name, index),
        ];
        Dictionary<TopicPartition, long> ends = await FindEndsAsync(call, all);
        HashSet<string> used = [.. ends.Where(each => each.Value > 0).Select(each => each.Key.Topic)];
        foreach (string topic in used.Intersect(begun.Select(each => each.Topic.Name)))
            refusals[topic] = HasData;
        foreach ((string name, _) in Array.FindAll(senders, each => used.Contains(each.Queue.Name)))
        {
            used.Add(name);
            refusals[name] = "it takes the dead letters of a queue that is in use in the target; --exclude it";
        }

        return begun.FindAll(each => used.Contains(each.Topic.Name));
    }

    private async Task CommitAsync(CallContext call, CopyAction action, List<Change> changes)
    {
        if (changes is [])
            return;
        ChangeResult result =
            await controller.ChangeAsync([.. changes.Select(each => each.Step)], call.Timeout, AuditLog.Uncancelled);
        foreach (Change each in changes)
            audit.Changed(call, "ChangeTopicCopy", Resource.Topic(each.Topic.Name), result.Code, $"action={action}");

        // The only refusal is a concurrent change, after which the same request may succeed.
        AdminException.ThrowIfFailed(result.Cause is null ? result : (ErrorCode.ConcurrentTransactions, result.Text));
    }

    private sealed record Change(TopicImage Topic, CopyState Wanted, ChangeTopicCopy Step);
}
