using System.Collections.Concurrent;
using Broker.Client.Queues;
using Xunit;
using static Broker.Client.Hosting.Tests.Scenario;

namespace Broker.Client.Hosting.Tests;

/// <summary>A queue's ConsumeAsync, which has the failure model of the hosted handlers.</summary>
[Trait("Tier", "Default")]
public sealed class QueueCallbackTests
{
    private readonly ConcurrentQueue<int> _calls = [];

    [Fact]
    public async Task Jobs_are_accepted_retried_or_rejected()
    {
        await using Scenario test = await CreateAsync();
        await ConfigureAsync(test, "dead");
        await test.SendAsync(0, 3);
        await using var consumer = Subscribe(test);
        Task running = consumer.ConsumeAsync(
            (job, _) => Note(job) switch
            {
                0 => throw new IOException("down"),
                1 => throw new FormatException("bad"),
                _ => Task.CompletedTask,
            },
            error => error is IOException,
            Token);

        await UntilFinished(test, 3);
        await consumer.DisposeAsync();
        await running;
        Assert.Equal([0, 0, 0, 1, 2], _calls.Order());
        Assert.Equal(
            ["0 delivery-limit System.IO.IOException: down", "1 rejected System.FormatException: bad"],
            (await test.DeadLettersAsync()).Select(record => DeadLetter.From(record.Headers)!)
                .Select(each => $"{each.Offset} {each.Reason} {each.Error}").Order());
    }

    [Theory]
    [InlineData("dead", 3)]
    [InlineData("", 1)]
    public async Task An_outage_neither_dead_letters_nor_discards(string deadLetters, int jobs)
    {
        await using Scenario test = await CreateAsync();
        await ConfigureAsync(test, deadLetters, limit: 2);
        await test.SendAsync(0, jobs);
        await using var consumer = Subscribe(test);
        _ = consumer.ConsumeAsync(
            (job, _) =>
            {
                Note(job);
                test.Handled.Enqueue(_calls.Count > 2 * jobs ? job.Value : throw new IOException());
                return Task.CompletedTask;
            },
            Token);

        await UntilFinished(test, jobs);
        Assert.Equal(Enumerable.Range(0, jobs), test.Handled.Order());
    }

    [Fact]
    public async Task A_job_whose_callback_catches_the_cancellation_is_delivered_again()
    {
        await using Scenario test = await CreateAsync();
        await ConfigureAsync(test, "dead");
        await test.SendAsync(0, 1);
        await using var consumer = Subscribe(test);
        using CancellationTokenSource stop = new();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => consumer.ConsumeAsync((_, _) => stop.CancelAsync(), stop.Token));

        Assert.Equal(2, (await consumer.ReadAsync(Token).FirstAsync(Token)).DeliveryCount);
    }

    private static IQueueConsumer<string, int> Subscribe(Scenario test)
    {
        var consumer = test.Client.CreateQueueConsumer<string, int>(new() { GroupId = "workers" });
        consumer.Subscribe("in");
        return consumer;
    }

    private static Task ConfigureAsync(Scenario test, string deadLetters, int limit = 3)
    {
        Dictionary<string, string?> configs = new()
        {
            ["errors.deadletterqueue.topic.name"] = deadLetters,
            ["share.delivery.count.limit"] = $"{limit}",
        };
        return test.Client.Queues.ConfigureAsync("workers", configs, Token);
    }

    private static Task UntilFinished(Scenario test, int count) => Until(async () =>
        (await test.Client.Queues.ListOffsetsAsync("workers", Token)).SingleOrDefault()
            is { PendingDeadLetters: 0, StartOffset.Value: var start } && start == count);

    private int Note(QueueRecord<string, int> job)
    {
        _calls.Enqueue(job.Value);
        return job.Value;
    }
}
