using Broker.Client;
using Broker.Protocol.Admin.Exchanges;

namespace Broker.Cli.Migration.RabbitMq;

/// <summary>Moves the messages of several queues, and reports the progress.</summary>
internal sealed class BacklogMove(RabbitSource source, BrokerClient target, QueueDefinition[] queues)
{
    private const int Concurrency = 4;

    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    public bool Follows { get; init; }

    /// <summary>A queue that the source lacks is a problem, and is otherwise left out.</summary>
    public bool RequiresAll { get; init; }

    public required Action<string> Progress { get; init; }

    /// <summary>A cancellation completes the messages in flight, and then returns the counts so far.</summary>
    public async Task<IReadOnlyList<QueueMove>> RunAsync(bool onlyCounts, CancellationToken token)
    {
        await using Producer producer = target.CreateProducer(new() { BatchBytes = 2 * QueueMove.RoundBytes });
        QueueMove[] all = Array.ConvertAll(queues, each => new QueueMove(source, producer, each));
        await ForEachAsync(all, each => each.CountAsync(), CancellationToken.None);
        all = Array.FindAll(all, each => each.Exists || RequiresAll);
        if (onlyCounts)
            return all;

        using Timer reports = new(_ => Report(all), null, ReportInterval, ReportInterval);
        try
        {
            // Each pass is bounded, so that a busy queue does not keep the others waiting.
            for (bool continues = true; continues;)
            {
                await ForEachAsync(all.Where(each => each.Problem is null), each => each.MoveAsync(token), token);
                continues = Follows && all.Any(each => each.Problem is null);
                if (continues && all.All(each => each.Remaining == 0 || each.Problem is not null))
                    await Task.Delay(PollInterval, token);
            }
        }
        catch (OperationCanceledException) when (token.IsCancellationRequested)
        {
            Progress("stopped; run the same command to continue");
        }

        return all;
    }

    private static Task ForEachAsync(IEnumerable<QueueMove> all, Func<QueueMove, Task> step, CancellationToken token) =>
        Parallel.ForEachAsync(
            all, new ParallelOptions { MaxDegreeOfParallelism = Concurrency, CancellationToken = token },
            (each, _) => new(step(each)));

    private void Report(QueueMove[] all) => Progress(
        $"moved {all.Sum(each => each.Moved)} message(s); {all.Sum(each => each.Remaining)} remain in "
        + $"{all.Count(each => each.Remaining > 0)} queue(s)"
        + (Array.Find(all, each => each.Problem is not null) is { } bad ? $"; '{bad.Name}': {bad.Problem}" : ""));
}
