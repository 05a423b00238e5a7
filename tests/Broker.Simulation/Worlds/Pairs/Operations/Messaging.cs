using Broker.Chaos.Harness.Operators;
using Broker.Chaos.Harness.Operators.Rules;
using Broker.Metadata;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Replies;
using static Broker.Simulation.Worlds.Pairs.Trial;

namespace Broker.Simulation.Worlds.Pairs.Operations;

/// <summary>Writes, receives and redrives messages. Each operation returns whether a message has moved.</summary>
internal static class Messaging
{
    public static Task<bool> ProduceAsync(Trial trial) => WriteAsync(trial, async id =>
    {
        await trial.Calls.ProduceAsync(trial.Queue.Topic, id);
        return true;
    });

    public static Task<bool> PublishAsync(Trial trial) =>
        WriteAsync(trial, id => trial.Calls.PublishAsync(new("", trial.Queue.Name, trial.Queue.Host), id));

    /// <summary>Replies to a request that an AMQP 0-9-1 client in the queue's virtual host has sent.</summary>
    public static Task<bool> ReplyAsync(Trial trial) => WriteAsync(trial, async id =>
    {
        SendReplyRequest reply = new(trial.Queue.Name, RequestTopic: $"{trial.Queue.Host}.requests")
        {
            Payload = QueuedMessage.BodyOf(id),
        };
        return (await trial.Calls.RunAsync(ReplyOperations.Send, reply)).Delivered;
    });

    public static async Task<bool> WriteAsync(Trial trial, Func<int, Task<bool>> write)
    {
        int id = trial.Subjects.NextMessage();
        bool isStored = await write(id);
        if (isStored)
            trial.Queue.Messages.Add(id);
        return isStored;
    }

    /// <summary>Receives a message with AMQP 0-9-1.</summary>
    public static Func<Trial, Task<bool>> Get(Settling outcome) => async trial =>
        await GetAsync(trial, outcome) is { } id && await SettledAsync(trial, id, outcome);

    /// <summary>Receives a message with Kafka's share protocol.</summary>
    public static Func<Trial, Task<bool>> Fetch(Settling outcome) => async trial =>
        await FetchAsync(trial, outcome) is { } id && await SettledAsync(trial, id, outcome);

    /// <summary>Rejects a message with the first protocol that the queue has. Null if none delivers one.</summary>
    public static async Task<int?> RejectAsync(Trial trial)
    {
        int? id = null;
        if (!await TryAsync(async () => id = await GetAsync(trial, Settling.Reject)))
            await TryAsync(async () => id = await FetchAsync(trial, Settling.Reject));
        return id;
    }

    /// <summary>A consumer holds all jobs without settling them, and loses them to a release.</summary>
    public static async Task<bool> ReleaseAsync(Trial trial)
    {
        Subject queue = trial.Queue;
        return await trial.Calls.OnChannelAsync(queue.Host, async channel =>
        {
            await channel.ConsumeAsync(queue.Name);

            // The broker notices a stall only some time after it has begun.
            await trial.Calls.PauseAsync(3000);

            // A queue that has had a consumer may delete itself, and its jobs have fewer deliveries left.
            (queue.IsSpent, int held) = (true, channel.Delivered.Count);
            var released = await trial.Calls.RunAsync(QueueOperations.Release, new(queue.Id, HeldMs: 1000));
            if (queue.Definition.AutoDelete)
            {
                queue.IsDeleted = true;
                queue.Messages.Clear();
            }

            return Require(released.Jobs == held, $"{released.Jobs} of {held} jobs were released") && held > 0;
        });
    }

    public static Task<bool> RedriveAsync(Trial trial) => RedriveAsync(trial, async isDryRun =>
    {
        RedriveResponse? step = null;
        while (step is not { Cursor: null })
        {
            step = await trial.Calls.RunAsync(
                QueueOperations.Redrive, new(trial.Queue.Id, DryRun: isDryRun, Cursor: step?.Cursor));
        }

        return step;
    });

    public static Task<bool> RedriveOneAsync(Trial trial) => RedriveAsync(trial, async isDryRun =>
    {
        List<PeekedJob> letters = [];
        await TryAsync(async () => letters = await trial.Calls.PeekAsync(trial.Queue.Letters ?? ""));
        long offset = letters is [var only] ? only.Offset : 0;
        return await trial.Calls.RunAsync(
            QueueOperations.RedriveRecord, new(trial.Queue.Id, 0, offset, DryRun: isDryRun));
    });

    private static async Task<bool> RedriveAsync(Trial trial, Func<bool, Task<RedriveResponse>> redrive)
    {
        Subject queue = trial.Queue;
        int? letter = queue.Letters is null ? null : await RejectAsync(trial);
        if (letter is { } rejected)
        {
            queue.Messages.Remove(rejected);
            await trial.AwaitLettersAsync(rejected);
        }

        // If the redrive is refused, its dead letter stays.
        queue.IsSpent = letter is not null;
        long? predicted = null;
        await TryAsync(async () => predicted = (await redrive(true)).Redriven);
        long redriven = (await redrive(false)).Redriven;
        Require(redriven == (letter is null ? 0 : 1), $"{redriven} dead letters were redriven");
        Require(predicted == redriven, $"its dry run counted {predicted} dead letters, and not {redriven}");
        if (letter is not { } id)
            return false;

        queue.Messages.Add(id);
        queue.IsSpent = false;
        return Require(await trial.ComesToHaveAsync(queue.Messages), "the dead letter has not returned")
            && await Viewing.ListAsync(trial);
    }

    private static Task<int?> GetAsync(Trial trial, Settling outcome) =>
        trial.Calls.OnChannelAsync(trial.Queue.Host, async channel =>
        {
            QueuedMessage? message = await channel.GetAsync(trial.Queue.Name);
            if (message is not null)
                await channel.SettleAsync(trial.Queue.Name, outcome);
            return message?.Id;
        });

    private static Task<int?> FetchAsync(Trial trial, Settling outcome) =>
        trial.Calls.WorkAsync(trial.Queue.Id, trial.Queue.Topic, outcome switch
        {
            Settling.Ack => Traffic.Accept,
            Settling.Reject => Traffic.Reject,
            Settling.Requeue => Traffic.Release,
        });

    private static async Task<bool> SettledAsync(Trial trial, int id, Settling outcome)
    {
        Require(trial.Queue.Messages.Contains(id), $"message {id} was delivered, although it had left the queue");

        // A requeued message may back off, and a rejected dead letter waits for a redrive.
        if (outcome == Settling.Requeue || (outcome == Settling.Reject && trial.Queue.Column.Kind.HoldsDeadLetters))
            return trial.Queue.IsSpent = true;
        trial.Queue.Messages.Remove(id);
        return outcome == Settling.Ack || await trial.CollectLettersAsync(id);
    }
}
