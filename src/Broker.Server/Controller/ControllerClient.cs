using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Controller.Messages;

namespace Broker.Server.Controller;

/// <summary>The controller client that request handlers use, on any broker.</summary>
internal sealed class ControllerClient(
    ControllerRoute route,
    MetadataWatch watch,
    ProducerIdBlock producerIds,
    ControllerTimings timings,
    TimeProvider time)
    : IController
{
    public ImageLease? Lease { get; init; }

    public async Task<ImmutableArray<TopicAnswer>> CreateTopicsAsync(
        ImmutableArray<TopicWish> wishes, bool validateOnly, TimeSpan timeout, CancellationToken cancellation)
    {
        long began = time.GetTimestamp();
        ImmutableArray<TopicAnswer> answers = await AskAsync(
            new CreateTopics([.. wishes.Select(Whole)], validateOnly),
            timeout,
            [.. wishes.Select(wish => wish.Name)],
            cancellation);
        return validateOnly ? answers : await UntilLedAsync(answers, began, timeout, cancellation);
    }

    public Task<ImmutableArray<TopicAnswer>> DeleteTopicsAsync(
        ImmutableArray<TopicId> topics, TimeSpan timeout, CancellationToken cancellation) => AskAsync(
            new DeleteTopics(topics),
            timeout,
            [.. topics.Select(id => watch.Image.FindTopic(id)?.Name ?? "")],
            cancellation);

    public async Task<ImmutableArray<TopicAnswer>> CreatePartitionsAsync(
        ImmutableArray<PartitionsWish> wishes, bool validateOnly, TimeSpan timeout, CancellationToken cancellation)
    {
        long began = time.GetTimestamp();
        ImmutableArray<TopicAnswer> answers = await AskAsync(
            new CreatePartitions([.. wishes.Select(Whole)], validateOnly),
            timeout,
            [.. wishes.Select(wish => wish.Topic)],
            cancellation);
        return validateOnly ? answers : await UntilLedAsync(answers, began, timeout, cancellation);
    }

    public Task<ImmutableArray<TopicAnswer>> AlterTopicConfigsAsync(
        ImmutableArray<TopicConfigWish> wishes, bool validateOnly, TimeSpan timeout, CancellationToken cancellation) =>
        AskAsync(
            new AlterTopicConfigs(wishes, validateOnly),
            timeout,
            [.. wishes.Select(wish => wish.Topic)],
            cancellation);

    public Task<ImmutableArray<TopicAnswer>> ReassignAsync(
        ImmutableArray<ReassignmentWish> wishes, TimeSpan timeout, CancellationToken cancellation) => AskAsync(
            new ReassignPartitions(wishes), timeout, [.. wishes.Select(wish => wish.Topic)], cancellation);

    public Task<(ControllerFault Fault, Refusal? Refusal)> RaiseFeatureLevelAsync(
        int level, bool validateOnly, TimeSpan timeout, CancellationToken cancellation) =>
        DecideAsync(new RaiseFeatureLevel(level, validateOnly), timeout, cancellation);

    public Task<(ControllerFault Fault, Refusal? Refusal)> AlterBrokerConfigsAsync(
        BrokerConfigWish wish, bool validateOnly, TimeSpan timeout, CancellationToken cancellation) =>
        DecideAsync(new AlterBrokerConfigs(wish, validateOnly), timeout, cancellation);

    public Task<(ControllerFault Fault, Refusal? Refusal)> StartDrainAsync(
        BrokerId broker, TimeSpan timeout, CancellationToken cancellation) =>
        DecideAsync(new StartDrain(broker), timeout, cancellation);

    public Task<(ControllerFault Fault, Refusal? Refusal)> AlterGroupConfigsAsync(
        GroupConfigSpec spec, bool validateOnly, TimeSpan timeout, CancellationToken cancellation) =>
        DecideAsync(new AlterGroupConfigs(spec, validateOnly), timeout, cancellation);

    public Task<(ControllerFault Fault, Refusal? Refusal)> UnregisterBrokerAsync(
        BrokerId broker, TimeSpan timeout, CancellationToken cancellation) =>
        DecideAsync(new UnregisterBroker(broker), timeout, cancellation);

    public Task<(ControllerFault Fault, Refusal? Refusal)> AlterAccessAsync(
        AccessChanged change, TimeSpan timeout, CancellationToken cancellation) =>
        ChangeAccessAsync(new AlterAccess(change), watch.Image.Access.IsRevokedBy(change), timeout, cancellation);

    public Task<(ControllerFault Fault, Refusal? Refusal)> ChangePasswordsAsync(
        PasswordRequest request, TimeSpan timeout, CancellationToken cancellation) =>
        ChangeAccessAsync(request, revokes: request is FinishRotation, timeout, cancellation);

    /// <summary>Commits the steps together, and waits until the topics that they create have leaders.</summary>
    public async Task<(ControllerFault Fault, Refusal? Refusal)> ChangeAsync(
        ImmutableArray<ControllerRequest> steps, TimeSpan timeout, CancellationToken cancellation)
    {
        long began = time.GetTimestamp();
        ControllerReply? reply = await SendAsync(new AtomicChange(steps), timeout, cancellation);
        if (reply is not { Status: ControllerStatus.Done })
            return (FaultOf(reply), reply?.Refusal);
        if (watch.Image.Index < reply.Index)
            return (ControllerFault.TimedOut, null);
        ImmutableArray<TopicAnswer> topics = await UntilLedAsync(reply.Topics, began, timeout, cancellation);
        return topics.FirstOrDefault(topic => topic.Fault != ControllerFault.None) is { } failed
            ? (failed.Fault, failed.Refusal)
            : (ControllerFault.None, null);
    }

    /// <summary>Waits until this broker's image meets a condition. Returns false after the timeout.</summary>
    public Task<bool> UntilAsync(
        Func<ClusterImage, bool> condition, TimeSpan timeout, CancellationToken cancellation) =>
        watch.UntilAsync(condition, timeout, cancellation);

    public ValueTask<ProducerId?> NextProducerIdAsync(CancellationToken cancellation) =>
        producerIds.NextAsync(cancellation);

    public bool HasReservedProducerIds => producerIds.Reserve?.IsFull == true;

    // A default ImmutableArray cannot be serialized, so it is replaced with an empty one.
    private static TopicWish Whole(TopicWish wish) => wish with
    {
        Assignments = wish.Assignments.IsDefault ? [] : wish.Assignments,
        Configs = wish.Configs.IsDefault ? [] : wish.Configs,
    };

    private static PartitionsWish Whole(PartitionsWish wish) =>
        wish.Assignments.IsDefault ? wish with { Assignments = [] } : wish;

    private async Task<(ControllerFault Fault, Refusal? Refusal)> DecideAsync(
        ControllerRequest request, TimeSpan timeout, CancellationToken cancellation)
    {
        ControllerReply? reply = await AskAsync(request, timeout, cancellation);
        return (FaultOf(reply), reply?.Refusal);
    }

    /// <summary>A revocation succeeds only once every broker that may serve enforces it.</summary>
    private async Task<(ControllerFault Fault, Refusal? Refusal)> ChangeAccessAsync(
        ControllerRequest request, bool revokes, TimeSpan timeout, CancellationToken cancellation)
    {
        ControllerReply? reply = await AskAsync(request, timeout, cancellation);
        if (!revokes || Lease is null || reply is not { Status: ControllerStatus.Done }
            || await Lease.FindLaggingAsync(reply.Index, cancellation) is not [_, ..] lagging)
        {
            return (FaultOf(reply), reply?.Refusal);
        }

        string brokers = lagging is [var only] ? $"broker {only}" : $"brokers {string.Join(", ", lagging)}";
        return (ControllerFault.Unconfirmed, new(
            RefusalReason.InvalidRequest,
            $"The change is stored, but {brokers} did not confirm it. A broker grants the old access while it is cut "
            + "off, also if it starts that way. Reconnect it, or keep it stopped; see 'broker cluster health'."));
    }

    private async Task<ImmutableArray<TopicAnswer>> AskAsync(
        ControllerRequest request, TimeSpan timeout, ImmutableArray<string> names, CancellationToken cancellation)
    {
        ControllerReply? reply = await AskAsync(request, timeout, cancellation);
        return reply is { Status: ControllerStatus.Done }
            ? reply.Topics
            : [.. names.Select(name => new TopicAnswer(
                FaultOf(reply), reply?.Refusal, name, TopicId.Empty, 0, 0))];
    }

    private Task<ControllerReply?> AskAsync(
        ControllerRequest request, TimeSpan timeout, CancellationToken cancellation) => SendAsync(
            request, timeout < timings.Patience ? timeout : timings.Patience, cancellation);

    private async Task<ControllerReply?> SendAsync(
        ControllerRequest request, TimeSpan timeout, CancellationToken cancellation)
    {
        long began = time.GetTimestamp();
        ControllerReply? reply = await route.AskAsync(request, timeout, cancellation);
        if (Lease is null || reply is not { Status: ControllerStatus.Done })
            return reply;

        // The timeout does not shorten the first wait: success means that no broker deletes by the old rules.
        if (reply.Wait == PeerWait.Leases)
            await Lease.SupersedeAsync(reply.Index, cancellation);
        else if (reply.Wait == PeerWait.Connected && timeout - time.GetElapsedTime(began) is { Ticks: > 0 } left)
            await Lease.AwaitPeersAsync(reply.Index, cancellation).WithinAsync(left, time, cancellation);
        return reply;
    }

    private static ControllerFault FaultOf(ControllerReply? reply) => reply?.Status switch
    {
        ControllerStatus.Done => ControllerFault.None,
        ControllerStatus.Refused => ControllerFault.Refused,
        _ => ControllerFault.NoController,
    };

    // Waits for leaders in the metadata image, because the client's next request may go to any broker.
    private async Task<ImmutableArray<TopicAnswer>> UntilLedAsync(
        ImmutableArray<TopicAnswer> answers, long began, TimeSpan timeout, CancellationToken cancellation)
    {
        await watch.UntilAsync(
            image => answers.All(answer => IsLed(image, answer)), timeout - time.GetElapsedTime(began), cancellation);
        ClusterImage image = watch.Image;
        return [.. answers.Select(
            answer => IsLed(image, answer) ? answer : answer with { Fault = ControllerFault.TimedOut })];
    }

    // A topic that was rejected, or has been deleted since, needs no leaders.
    private static bool IsLed(ClusterImage image, TopicAnswer answer) =>
        answer.Fault != ControllerFault.None
        || image.FindTopic(answer.Id) is not { } topic
        || topic.Partitions.All(partition => partition.Leader != BrokerId.None);
}
