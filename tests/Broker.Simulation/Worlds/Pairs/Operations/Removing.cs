using Broker.Chaos.Harness.Operators.Rules;
using Broker.Metadata;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Exchanges;
using Broker.Protocol.Admin.Protecting;
using Broker.Protocol.Messages;
using Broker.Simulation.Clients.Queues;
using static Broker.Simulation.Worlds.Pairs.Trial;

namespace Broker.Simulation.Worlds.Pairs.Operations;

/// <summary>Removes messages, a queue or its group. Each operation returns whether it has removed anything.</summary>
internal static class Removing
{
    /// <summary>Whether the metadata had the queue, and no longer has it.</summary>
    public static bool IsGone(Trial trial) =>
        trial.Queue.Requester is null && trial.Queue.In(trial.Calls.Image)?.Kind != trial.Queue.Column.Kind;

    public static Task<bool> PurgeAsync(Trial trial) => PurgeAsync(trial, new(trial.Queue.Id));

    public static async Task<bool> PurgeBeforeAsync(Trial trial)
    {
        await trial.Calls.PauseAsync(10);
        return await PurgeAsync(trial, new(trial.Queue.Id, Before: trial.Calls.NowMs));
    }

    public static async Task<bool> PurgeByAmqpAsync(Trial trial)
    {
        Subject queue = trial.Queue;
        return Purged(trial, await trial.ChangeAsync(
            trial.Proposal(ProposedChange.Purge),
            () => trial.Calls.OnChannelAsync(queue.Host, channel => channel.PurgeAsync(queue.Name))));
    }

    /// <summary>A trim deletes the finished jobs. The audit checks that the others stay.</summary>
    public static async Task<bool> TrimAsync(Trial trial)
    {
        await FinishOneAsync(trial);
        await trial.Calls.RunAsync(QueueOperations.Trim, new(trial.Queue.Id));
        return await RequireStartAtLogStartAsync(trial, "finished jobs remain in the log");
    }

    public static async Task<bool> DeleteRecordsAsync(Trial trial)
    {
        string topic = trial.Queue.Topic;
        DeleteRecordsRequest request = new() { TimeoutMs = PairCalls.TimeoutMs };
        request.Topics.Add(new() { Name = topic, Partitions = { new() { Offset = -1 } } });
        await trial.ChangeAsync(
            new(ProposedChange.Purge, ProposedChange.Topic, topic),
            () => trial.Calls.ToLeaderAsync(
                topic, request, 2, each => PairCalls.Check(each.Topics[0].Partitions[0].ErrorCode)));
        return trial.Discard(trial.Queue.Messages.Count);
    }

    /// <summary>Skips the oldest job. A reset has no dry run in the broker.</summary>
    public static async Task<bool> ResetAsync(Trial trial)
    {
        (Subject queue, long second) = (trial.Queue, 1);

        // A reset that times out has added the topic to the group, and may still take effect when a restore ends.
        if (!await TryAsync(async () => second = (await trial.Subjects.PeekAsync(queue))[1].Offset))
        {
            (queue.IsSpent, queue.MayRepeat) = (true, true);
            queue.Messages.RemoveAt(0);
        }

        await trial.Calls.ResetAsync(queue.Id, queue.Topic, second);

        // A dead letter that its group has skipped still waits for a redrive.
        if (queue.Column.Kind.HoldsDeadLetters)
            return queue.IsSpent = true;
        queue.Messages.RemoveAt(0);
        return true;
    }

    public static Task<bool> DeleteOffsetsAsync(Trial trial) => DeleteStateAsync(trial, () =>
        trial.Calls.ToCoordinatorAsync(
            trial.Queue.Id,
            new DeleteShareGroupOffsetsRequest
            {
                GroupId = trial.Queue.Id,
                Topics = { new() { TopicName = trial.Queue.Topic } },
            },
            0,
            each =>
            {
                PairCalls.Check(each.ErrorCode, each.ErrorMessage);
                PairCalls.Check(each.Responses[0].ErrorCode, each.Responses[0].ErrorMessage);
            }));

    public static Task<bool> DeleteGroupAsync(Trial trial) => DeleteStateAsync(trial, () =>
        trial.Calls.ToCoordinatorAsync(
            trial.Queue.Id, new DeleteGroupsRequest { GroupsNames = { trial.Queue.Id } }, 2,
            each => PairCalls.Check(each.Results[0].ErrorCode)));

    public static async Task<bool> DeleteTopicAsync(Trial trial)
    {
        string topic = trial.Queue.Topic;
        await trial.ChangeAsync(
            new(ProposedChange.Delete, ProposedChange.Topic, topic), () => trial.Calls.DeleteTopicAsync(topic));
        return Require(trial.Calls.Image.FindTopic(topic) is null, "the topic still exists") && trial.Deleted();
    }

    /// <summary>Deletes a queue or share group by its id.</summary>
    public static Func<Trial, Task<bool>> Delete(bool force) => async trial =>
    {
        DeleteQueueResponse deleted = await trial.ChangeAsync(
            trial.Proposal(ProposedChange.Delete) with { ChecksContents = !force },
            () => trial.Calls.RunAsync(QueueOperations.Delete, new(trial.Queue.Id, force)));
        return deleted.WasQueue ? Deleted(trial, force) : await StateDeletedAsync(trial);
    };

    /// <summary>Deletes a queue by its name in a virtual host.</summary>
    public static Func<Trial, Task<bool>> DeleteDeclared(bool force) => async trial =>
        (await trial.ChangeAsync(
            DeletionOf(trial.Queue) with { ChecksContents = !force },
            () => trial.Calls.RunAsync(ExchangeOperations.DeleteQueue, new(trial.Queue.Name, trial.Queue.Host, force))))
        .Changed && Deleted(trial, force);

    public static Func<Trial, Task<bool>> DeleteByAmqp(bool ifEmpty = false, bool ifUnused = false) => async trial =>
    {
        Subject queue = trial.Queue;
        long count = await trial.ChangeAsync(
            DeletionOf(queue),
            () => trial.Calls.OnChannelAsync(queue.Host, each => each.DeleteQueueAsync(queue.Name, ifEmpty, ifUnused)));
        return IsGone(trial)
            && Require(count == queue.Messages.Count, $"it reported {count} of {queue.Messages.Count} messages")
            && Deleted(trial, force: !ifEmpty);
    };

    /// <summary>Runs an operation while an AMQP 0-9-1 consumer is attached, if the queue takes one.</summary>
    public static Func<Trial, Task<bool>> InUse(Func<Trial, Task<bool>> operation) => async trial =>
    {
        Subject queue = trial.Queue;
        var channel = (SimulatedChannel)await trial.Calls.OpenChannelAsync(queue.Host);
        queue.Consumer = channel;
        queue.IsSpent = await TryAsync(() => channel.ConsumeAsync(queue.Name));
        return await operation(trial);
    };

    /// <summary>Runs an operation after a purge, if the queue allows one.</summary>
    public static Func<Trial, Task<bool>> Emptied(Func<Trial, Task<bool>> operation) => async trial =>
    {
        await TryAsync(() => PurgeAsync(trial));
        return await operation(trial);
    };

    /// <summary>Runs an operation while the queue's name is protected, if it can be.</summary>
    public static Func<Trial, Task<bool>> Protected(Func<Trial, Task<bool>> operation) => async trial =>
    {
        ChangeProtectionRequest protection = new(new(trial.Queue.Topic));
        await trial.Calls.RunAsync(ProtectionOperations.Add, protection);
        try
        {
            await trial.Calls.SettleAsync();
            return await operation(trial);
        }
        finally
        {
            await trial.Calls.RunAsync(ProtectionOperations.Remove, protection);
        }
    };

    private static ProposedChange DeletionOf(Subject queue) =>
        new(ProposedChange.Delete, ProposedChange.DeclaredQueue, queue.Name) { Host = queue.Host };

    private static bool Deleted(Trial trial, bool force) => Require(IsGone(trial), "the queue still exists")
        && Require(force || trial.Queue.Messages is [], "its messages were deleted without force") && trial.Deleted();

    private static async Task<bool> PurgeAsync(Trial trial, PurgeJobsRequest request) => Purged(
        trial,
        (await trial.ChangeAsync(
            trial.Proposal(ProposedChange.Purge), () => trial.Calls.RunAsync(QueueOperations.Purge, request))).Purged);

    private static bool Purged(Trial trial, long count) =>
        Require(count == trial.Queue.Messages.Count, $"it reported {count} of {trial.Queue.Messages.Count} messages")
        && trial.Discard((int)count);

    private static async Task<bool> DeleteStateAsync(Trial trial, Func<Task> delete)
    {
        await FinishOneAsync(trial);
        await delete();
        return await StateDeletedAsync(trial);
    }

    /// <summary>Moves a live group's start offset past the log start, if a share consumer can read it.</summary>
    private static async Task FinishOneAsync(Trial trial)
    {
        if (trial.Queue.Column.State is QueueState.Live)
            await TryAsync(() => Messaging.Fetch(Settling.Ack)(trial));
    }

    /// <summary>Checks a live group. One without state has no start offset, which passes too.</summary>
    private static async Task<bool> RequireStartAtLogStartAsync(Trial trial, string otherwise)
    {
        (string group, string topic, long start) = (trial.Queue.Id, trial.Queue.Topic, -1);
        if (trial.Queue.Column.State is not QueueState.Live || trial.Calls.Image.FindTopic(topic) is null)
            return true;
        DescribeShareGroupOffsetsRequest describe = new() { Groups = { new() { GroupId = group, Topics = [] } } };
        describe.Groups[0].Topics!.Add(new() { TopicName = topic, Partitions = { 0 } });
        await trial.Calls.ToCoordinatorAsync(group, describe, 1, response =>
            start = response.Groups[0].Topics is [{ Partitions: [var own] }] ? own.StartOffset : -1);
        if (start <= 0)
            return true;

        ListOffsetsRequest list = new();
        list.Topics.Add(new() { Name = topic, Partitions = { new() { Timestamp = -2 } } });
        ListOffsetsResponse earliest = await trial.Calls.ToLeaderAsync(
            topic, list, 2, each => PairCalls.Check(each.Topics[0].Partitions[0].ErrorCode));
        return Require(start <= earliest.Topics[0].Partitions[0].Offset, otherwise);
    }

    /// <summary>A group that reads its namesake starts again, so finished jobs may return. Others end.</summary>
    private static Task<bool> StateDeletedAsync(Trial trial)
    {
        Subject queue = trial.Queue;
        (queue.IsSpent, queue.MayRepeat, queue.IsDeleted) = (true, true, !queue.Column.Kind.ReadsNamesake);
        return RequireStartAtLogStartAsync(trial, "the group has kept its start offset");
    }
}
