using Broker.Client;
using Broker.Client.Queues;
using Xunit;

namespace Broker.Interop.Tests.Upgrades;

/// <summary>
/// A work queue. Each round leaves a job that was never delivered, and one that has failed once. A job that is delayed
/// beyond the test keeps the start offset from advancing, so only their stored acknowledgements finish the later jobs.
/// </summary>
internal sealed class QueueUse : IFeatureUse
{
    private const string Queue = "work";
    private const int DeliveryLimit = 2;

    private readonly List<(string? Job, string Reason, int Deliveries)> _deadLetters = [];

    public Task CreateAsync(Round round)
    {
        Dictionary<string, string?> configs = new()
        {
            ["share.delivery.count.limit"] = $"{DeliveryLimit}",
            ["share.retry.backoff.ms"] = "100",
            ["share.record.lock.duration.ms"] = "600000",
        };
        return round.Client.Queues.CreateAsync(Queue, new() { Partitions = 1, Configs = configs }, round.Token);
    }

    public async Task RunAsync(Round round)
    {
        await round.SendAsync(Queue, round.Own("accepted"));
        if (round.Number == 0)
            await SendDelayedAsync(round, "postponed", TimeSpan.FromDays(1));
        await SendDelayedAsync(round, round.Own("delayed"), TimeSpan.FromMilliseconds(200));
        await round.SendAsync(Queue, round.Own("rejected"), round.Own("failing"));
        await WorkAsync(round);

        await round.UntilAsync("a backlog of the postponed and the failing job", async () =>
            await round.Client.Queues.ListOffsetsAsync(Queue, round.Token)
                is [{ Backlog: 2, InFlight: 0, Delayed: > 0, PendingDeadLetters: 0 }]);
        await CheckDeadLettersAsync(round);
        await round.SendAsync(Queue, round.Own("open"));
    }

    private static async Task SendDelayedAsync(Round round, string job, TimeSpan delay)
    {
        await using var producer = round.Client.CreateProducer<string, string>();
        await producer.SendAsync(new ProducerRecord<string, string>(Queue, null, job).WithDelay(delay), round.Token);
    }

    private async Task WorkAsync(Round round)
    {
        string[] accepted = [round.Own("accepted"), round.Own("delayed"), .. round.Previous("open")];
        string[] retried = round.Previous("failing");
        string[] expected = [.. accepted, .. retried, round.Own("rejected"), round.Own("failing")];
        await using var worker =
            round.Client.CreateQueueConsumer<string, string>(new() { GroupId = Queue, IsolateLastDelivery = false });
        worker.Subscribe(Queue);

        // All are received before the first release, so that the failing job returns only in the next round.
        Dictionary<string, QueueRecord<string, string>> jobs = [];
        await round.UntilAsync($"the jobs {string.Join(", ", expected)}", async () =>
        {
            foreach (var job in await worker.ReceiveAsync(100, TimeSpan.FromMilliseconds(500), round.Token))
            {
                Assert.Contains(job.Value, expected);
                Assert.Equal((job.Value, retried.Contains(job.Value) ? 2 : 1), (job.Value, job.DeliveryCount));
                jobs[job.Value] = job;
            }

            return jobs.Count == expected.Length;
        });

        AckResult[] results = await Task.WhenAll(jobs.Values.Select(job =>
            accepted.Contains(job.Value) ? job.AcceptAsync(round.Token)
            : job.Value == round.Own("rejected") ? job.RejectAsync(round.Token)
            : job.ReleaseAsync(round.Token)));
        Assert.All(results, result => Assert.Equal(AckResult.Confirmed, result));
        _deadLetters.Add((round.Own("rejected"), "rejected", 1));
        foreach (string job in retried)
            _deadLetters.Add((job, "delivery-limit", DeliveryLimit));
    }

    private async Task CheckDeadLettersAsync(Round round)
    {
        var found =
            from record in await round.ReadAllAsync<string>($"{Queue}.dlq")
            let origin = DeadLetter.From(record.Headers)!
            select ((string?)record.Value, origin.Reason, origin.DeliveryCount);

        // Dead letters are written at least once.
        Assert.Equal(_deadLetters.Order(), found.Distinct().Order());
    }
}
