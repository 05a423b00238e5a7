using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Exchanges;
using Broker.Protocol.Admin.Tracing;
using static Broker.Simulation.Worlds.Pairs.Trial;

namespace Broker.Simulation.Worlds.Pairs.Operations;

/// <summary>The operations that show a queue. Each returns whether it has found the queue.</summary>
internal static class Viewing
{
    public static async Task<bool> FindAsync(Trial trial)
    {
        Subject queue = trial.Queue;
        QueueName found = await trial.Calls.RunAsync(QueueOperations.DescribeName, new(queue.Name, queue.Host));
        return Require(found.Id == queue.Id, $"its name leads to {found}");
    }

    /// <summary>Returns whether it shows rules, which must be those that apply while a policy matches.</summary>
    public static Task<bool> DescribeAsync(Trial trial) => Ruling.WithPolicyAsync(trial, "max-length", 100, async _ =>
    {
        QueueUsage usage = await trial.Calls.RunAsync(QueueOperations.DescribeUsage, new(trial.Queue.Id));
        return Require(usage.Consumers is [] && usage.DeadLetters is null or 0, $"it is described as {usage}")
            && usage.Policies is { } shown && trial.Rules is { } rules
            && Require(shown.MaxLength == rules.MaxLength, $"its rules are shown as {shown}");
    });

    public static async Task<bool> ListAsync(Trial trial)
    {
        Subject queue = trial.Queue;
        QueuePage page = await trial.Calls.RunAsync(QueueOperations.List, new(Id: queue.Id));
        return page.Queues is [var row] && row.Backlog is not null
            && Require(row.Backlog == queue.Messages.Count, $"it lists {row.Backlog} of {queue.Messages.Count} jobs");
    }

    public static async Task<bool> ListDefinitionsAsync(Trial trial) =>
        (await trial.Calls.RunAsync(ExchangeOperations.List, new(trial.Queue.Host))).Queues
            .Any(each => each.Name == trial.Queue.Name);

    /// <summary>A passive declaration counts the messages that are ready, so a delay queue may have none.</summary>
    public static async Task<bool> CountAsync(Trial trial)
    {
        Subject queue = trial.Queue;
        long ready = await trial.Calls.OnChannelAsync(queue.Host, channel => channel.CountAsync(queue.Name));
        return ready != 0 && Require(ready == queue.Messages.Count, $"it counts {ready} of {queue.Messages.Count}");
    }

    public static async Task<bool> PeekAsync(Trial trial)
    {
        int[] ids = [.. (await trial.Calls.PeekAsync(trial.Queue.Id)).Select(Subjects.IdOf)];
        return Require(ids.SequenceEqual(trial.Queue.Messages), $"it shows {string.Join(' ', ids)}");
    }

    public static async Task<bool> TraceAsync(Trial trial)
    {
        Subject queue = trial.Queue;
        TraceRequest request = new($"{queue.Messages[^1]}", From: 0, Field: "body", Topics: [queue.Topic]);
        (int matches, int gaps) = (0, 0);
        do
        {
            TracePage page = await trial.Calls.RunAsync(TraceOperations.Trace, request);
            (matches, gaps) = (matches + page.Matches.Count, gaps + page.Gaps.Count + page.Unsearched.Count);
            request = request with { Cursor = page.Next };
        }
        while (request.Cursor is not null);

        return Require(matches + gaps > 0, "the trace reports neither the message nor a gap") && matches > 0;
    }
}
