using Broker.Client;
using Broker.Protocol.Admin.Exchanges;

namespace Broker.Workflows.Migration.RabbitMq;

/// <summary>Moves the messages of several queues, and reports the progress.</summary>
/// <param name="listing">Null without the source's management API.</param>
/// <param name="named">Empty for all queues. A named queue that the source lacks is a problem.</param>
internal sealed class BacklogMove(
    RabbitSource source, SourceListing? listing, BrokerClient client, TargetQueues targets, string[] named)
{
    private const int Concurrency = 4;

    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>By default, RabbitMQ updates the counts of its management API every five seconds.</summary>
    private static readonly TimeSpan ListingTimeout = TimeSpan.FromSeconds(15);

    public bool Follows { get; init; }

    public LossConsent Consent { get; init; } = LossConsent.None;

    public required Action<string> Progress { get; init; }

    private TimeProvider Clock => source.Clock;

    public static bool CanStore(QueueDefinition? queue) => queue is { Topic: not null, DelayedExchange: null };

    /// <summary>A cancellation completes the messages in flight, and then returns the counts so far.</summary>
    public async Task<IReadOnlyList<QueueMove>> RunAsync(bool onlyCounts, CancellationToken token)
    {
        await using Producer producer =
            client.CreateProducer(new() { BatchBytes = 2 * QueueMove.WriteBytes, KeepOutboxId = true });
        Dictionary<string, QueueDefinition> queues = await targets.ListAsync(token);
        Dictionary<string, ListedQueue> listed = listing is null ? [] : await listing.ReadAsync();
        Dictionary<string, TargetQueue> writers = queues.Values.Where(CanStore).ToDictionary(
            each => each.Name,
            each => new TargetQueue(client, producer, targets, each));
        List<QueueMove> all =
        [
            .. from name in named is [] ? queues.Keys.Union(listed.Keys) : named
               select new QueueMove(source, name, writers.GetValueOrDefault(name), Progress)
               {
                   ListedLimit = listed.GetValueOrDefault(name)?.Limit,
                   Consent = Consent,
               },
        ];
        await ForEachAsync(all, each => each.CountAsync(), CancellationToken.None);
        if (named is [])
            LeaveOut(all, each => !each.Exists, "the source lacks them");
        if (onlyCounts)
        {
            await ForEachAsync(all, each => each.PreviewAsync(token), token);
        }
        else
        {
            await MoveAsync(all, token);
            await ForEachAsync(all, each => each.ConfirmEmptyAsync(), CancellationToken.None);
            if (listing is not null)
                await AddListedAsync(listing, all);
        }

        LeaveOut(all, each => each is { IsSkipped: true, Problem: null }, "the target has no such replicated queues");
        foreach (QueueMove each in all.Where(each => each.Moved > 0))
        {
            if (writers[each.Name].Lifetime is (var ms, var rule))
                Progress($"'{each.Name}' discards its messages after {ms} ms without a consumer ({rule})");
        }

        return all;
    }

    private static Task ForEachAsync(IEnumerable<QueueMove> all, Func<QueueMove, Task> step, CancellationToken token) =>
        Concurrently.ForEachAsync(all, Concurrency, step, token);

    private void LeaveOut(List<QueueMove> all, Predicate<QueueMove> isEmpty, string reason)
    {
        if (all.FindAll(isEmpty) is [_, ..] skipped)
            Progress($"skipped, because {reason}: {string.Join(", ", skipped.Select(each => $"'{each.Name}'"))}");
        all.RemoveAll(isEmpty);
    }

    private async Task MoveAsync(List<QueueMove> all, CancellationToken token)
    {
        await using ITimer reports = Clock.CreateTimer(_ => Report(all), null, ReportInterval, ReportInterval);
        IEnumerable<QueueMove> active = all.Where(each => each.CanContinue);
        try
        {
            // Each pass is bounded, so that a busy queue does not keep the others waiting.
            for (bool continues = true; continues;)
            {
                await ForEachAsync(active, each => each.MoveAsync(token), token);
                continues = Follows && active.Any();
                if (continues && active.All(each => each.IsWaiting))
                    await Task.Delay(PollInterval, Clock, token);
            }
        }
        catch (OperationCanceledException) when (token.IsCancellationRequested)
        {
            Progress("stopped; run the same command to continue");
        }
    }

    /// <summary>Waits until the listing agrees that the empty queues are empty, and adds queues that are new.</summary>
    private async Task AddListedAsync(SourceListing api, List<QueueMove> all)
    {
        HashSet<string> unfinished = [.. all.Where(each => each.Problem is not null || each.Remaining > 0)
            .Select(each => each.Name)];
        ListedQueue[] others;
        for (long started = Clock.GetTimestamp(); ; await Task.Delay(PollInterval, Clock))
        {
            others = [.. (await api.ReadAsync()).Values.Where(each =>
                each.Messages != 0 && !unfinished.Contains(each.Name) && (named is [] || named.Contains(each.Name)))];
            if (others is [] || Clock.GetElapsedTime(started) > ListingTimeout)
                break;
        }

        var known = all.ToDictionary(each => each.Name);
        foreach (ListedQueue queue in others)
        {
            if (!known.TryGetValue(queue.Name, out QueueMove? move))
                all.Add(move = new(source, queue.Name, null, Progress));
            move.AddListed(queue.Messages);
        }
    }

    private void Report(List<QueueMove> all) => Progress(
        $"moved {all.Sum(each => each.Moved)} message(s); {all.Sum(each => each.Remaining)} remain in "
        + $"{all.Count(each => each.Remaining > 0)} queue(s)"
        + (all.Find(each => each.Problem is not null) is { } bad ? $"; '{bad.Name}': {bad.Problem}" : ""));
}
