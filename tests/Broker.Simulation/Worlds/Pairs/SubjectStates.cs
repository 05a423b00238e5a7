using Broker.Chaos.Harness.Operators;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Copying;
using Broker.Protocol.Admin.Restoring;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Broker.Server.Controller;
using Broker.Server.Controller.Messages;
using Broker.Simulation.Worlds.Clusters;

namespace Broker.Simulation.Worlds.Pairs;

/// <summary>Fills a subject, holds it in the state of its column, and ends that state.</summary>
internal sealed class SubjectStates(ClusterWorld world, PairCalls calls, Subjects subjects)
{
    public const int Jobs = 3;

    /// <summary>Less than a client's timeout, so that an operation that waits for the outcome gets one.</summary>
    private const int DeletionMs = 1500;

    /// <summary>Call it before each operation. The subject then has at least <see cref="Jobs"/> messages.</summary>
    public Task EnterAsync(Subject queue) => queue.Column.State switch
    {
        QueueState.Live => FillAsync(queue),
        QueueState.Copying => queue.Messages is [] ? BeginCopyAsync(queue) : Task.CompletedTask,
        QueueState.Restoring => queue.Messages is [] ? BeginRestoreAsync(queue) : Task.CompletedTask,
        QueueState.Deleting => BeginDeletionAsync(queue),
    };

    /// <summary>Makes the subject live, unless it is deleted.</summary>
    public async Task LeaveAsync(Subject queue)
    {
        world.Bucket?.ChangeFaults(faults => faults.IsDown = false);
        if (calls.Image.FindTopic(queue.Id) is { } topic && calls.Image.RunningCopyOf(topic.Id) is not null)
            await calls.RunAsync(CopyOperations.Change, new(CopyAction.CutOver, [CopyOf(topic)]));

        // A restore pauses for a while after the store has failed.
        for (int waits = 0; !await calls.AwaitAsync(() => calls.Image.GroupOf(queue.Id).State is QueueState.Live);)
        {
            if (++waits == 10)
                throw new ViolationException("Stuck", $"{queue.Id} is still {calls.Image.GroupOf(queue.Id).State}");
        }

        await calls.SettleAsync();
    }

    private static CopyState CopyOf(TopicImage topic) =>
        new(topic.Name, topic.Id.Value, "source", Guid.Empty, Owner: 1, CutoverEnd: Jobs);

    private async Task FillAsync(Subject queue)
    {
        while (queue.Messages.Count < Jobs)
            await subjects.WriteAsync(queue);
        await calls.AwaitAsync(async () => (await subjects.ReadAsync(queue)).Length >= queue.Messages.Count);
    }

    private async Task BeginCopyAsync(Subject queue)
    {
        TopicImage topic = calls.Image.FindTopic(queue.Id)!;
        await calls.RunAsync(CopyOperations.Change, new(CopyAction.Claim, [CopyOf(topic)]));
        await calls.SettleAsync();
        queue.Messages.AddRange(Enumerable.Range(0, Jobs).Select(_ => subjects.NextMessage()));
        byte[] batch = calls.BatchOf([.. queue.Messages]);
        RecordBatchStamp.Stamp(batch, new(0), Term.Zero);
        CopyRecordsRequest append = new() { Owner = 1, TimeoutMs = PairCalls.TimeoutMs };
        append.Partitions.Add(new() { TopicId = topic.Id, Records = batch });
        await calls.ToLeaderAsync(queue.Id, append, 0, each => PairCalls.Check(each.Partitions[0].ErrorCode));
    }

    /// <summary>The restore cannot end, because the store fails as soon as it has begun.</summary>
    private async Task BeginRestoreAsync(Subject queue)
    {
        await FillAsync(queue);
        (long filled, TopicRestorePlan? plan) = (calls.NowMs, null);
        while (!(plan?.Time.ToUnixTimeMilliseconds() > filled))
        {
            await calls.PauseAsync(500);
            await Trial.TryAsync(async () =>
                plan = await calls.RunAsync(RestoreOperations.Plan, new(queue.Id) { NewName = "planned" }));
            if (calls.NowMs - filled > 60_000)
                throw new ViolationException("Stuck", $"no backup point has {queue.Id}");
        }

        await calls.RunAsync(QueueOperations.Delete, new(queue.Id, Force: true));
        Task start = calls.RunAsync(RestoreOperations.Start, new(queue.Id) { Point = plan!.Point });
        while (!start.IsCompleted && calls.Image.FindTopic(queue.Id) is null)
            await calls.PauseAsync(1);
        world.Bucket!.ChangeFaults(faults => faults.IsDown = true);
        await start;
        await calls.SettleAsync();
    }

    /// <summary>Takes the first step of a deletion, and rolls it back later, as one that is refused does.</summary>
    private async Task BeginDeletionAsync(Subject queue)
    {
        await FillAsync(queue);
        BrokerSeat seat = world.Seats[0];
        QueueDeletion own = new(calls.Image.FindTopic(queue.Id)!.Id, seat.Id, calls.Image.Brokers[seat.Id].Process);
        Send(0, new BeginQueueDeletion(queue.Id, own));
        await calls.AwaitAsync(() => calls.Image.GroupOf(queue.Id).State.IsDeleting);
        Send(DeletionMs, new EndQueueDeletion(queue.Id, calls.Image.GroupOf(queue.Id).Deletion!.Index, true));
        await calls.SettleAsync();

        void Send(long afterMs, ControllerRequest step) => world.Queue.After(
            1 + (afterMs * TimeSpan.TicksPerMillisecond), seat.Life, "deletion",
            () => _ = ((ControllerClient)seat.Node!.Services!.Controller)
                .ChangeAsync([step], TimeSpan.FromSeconds(10), default));
    }
}
