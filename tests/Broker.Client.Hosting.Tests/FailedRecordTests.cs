using System.Collections.Concurrent;
using System.Text;
using Broker.Client.Administration;
using Broker.Client.Queues;
using Microsoft.Extensions.Hosting;
using Xunit;
using static Broker.Client.Hosting.Tests.Scenario;

namespace Broker.Client.Hosting.Tests;

[Trait("Tier", "Default")]
public sealed class FailedRecordTests
{
    [Fact]
    public async Task Retries_keep_key_order_and_failed_records_are_dead_lettered()
    {
        await using Scenario test = await CreateAsync();
        await test.SendAsync(0, 4, keys: 1);
        await using var raw = test.Client.CreateProducer<string, byte[]>();
        await raw.SendAsync(new("in", "000000", []) { Headers = [new("source", [.. "web"u8])] }, Token);
        await raw.SendAsync("in", "000000", null, Token);
        ConcurrentQueue<long> calls = [];
        await test.StartAsync(
            new() { MaxAttempts = 3, DeadLetterTopic = "dead", ShouldRetry = error => error is not FormatException },
            (record, _) =>
            {
                calls.Enqueue(record.Offset.Value);
                if (calls.Count == 1 || record.Value == 1)
                    throw new TaskCanceledException("bank timeout");
                return record.Value == 2 || record.IsTombstone ? throw new FormatException() : Task.CompletedTask;
            });
        await test.UntilCommitted(6);

        Assert.Equal([0, 0, 1, 1, 1, 2, 3, 5], calls);
        var letters = await test.DeadLettersAsync();
        Assert.Equal([[0, 0, 0, 1], [0, 0, 0, 2], [], null], letters.Select(byte[]? (letter) => letter.Value));
        Assert.Equal(["1", "2", "4", "5"], Headers("broker-dlq-offset"));
        Assert.Equal(["3", "1", "1", "1"], Headers("broker-dlq-delivery-count"));
        Assert.Equal(["web"], Headers("source"));
        Assert.Same(letters[0].Headers[0].Key, letters[1].Headers[0].Key);
        Assert.EndsWith("bank timeout", Headers("broker-dlq-error").First(), StringComparison.Ordinal);

        IEnumerable<string> Headers(string name) => letters.SelectMany(letter => letter.Headers)
            .Where(header => header.Key == name).Select(header => Encoding.UTF8.GetString(header.Value!));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_records_of_one_key_outlast_an_outage_in_their_order(bool isExactlyOnce)
    {
        await using Scenario test = await CreateAsync();
        await test.SendAsync(0, 5, keys: 1);
        int calls = 0;
        CircuitBreakerOptions breaker = new() { BreakDuration = new(1), BreakDurationMax = new(1) };
        await test.StartAsync(
            new() { CircuitBreaker = breaker, IsExactlyOnce = isExactlyOnce },
            (_, _) => ++calls <= 50 ? throw new IOException() : Task.CompletedTask);

        await test.UntilCommitted(5);
        Assert.Equal([0, 1, 2, 3, 4], test.Handled);
    }

    [Fact]
    public async Task A_delay_beyond_the_dead_letter_topics_retention_does_not_block_the_partition()
    {
        await using Scenario test = await CreateAsync();
        Dictionary<string, string?> configs = new() { ["retention.ms"] = "3600000" };
        await test.Client.Configs.AlterAsync(ConfigResourceType.Topic, "dead", configs, token: Token);
        await using var producer = test.Client.CreateProducer<string, int>();
        ProducerRecord<string, int> job = new("in", "k", 0);
        await producer.SendAsync(job.WithDelay(TimeSpan.FromDays(1)).WithTimeToLive(TimeSpan.FromDays(2)), Token);

        await test.StartAsync(new() { MaxAttempts = 1, DeadLetterTopic = "dead" }, (_, _) => throw new IOException());
        await test.UntilCommitted(1);

        Assert.Equal(
            ["broker-dlq-original-broker-delay-ms", "broker-dlq-original-broker-ttl-ms"],
            Assert.Single(await test.DeadLettersAsync()).Headers.Take(2).Select(header => header.Key));
    }

    [Fact]
    public async Task A_record_is_committed_only_after_its_dead_letter_is_written()
    {
        await using Scenario test = await CreateAsync();
        await LimitAsync("512");
        await test.SendAsync(0, 5);
        IHost host = await test.StartAsync(
            new() { DeadLetterTopic = "dead" },
            (record, _) => record.Value == 2 ? throw new IOException(new string('x', 2000)) : Task.CompletedTask);
        await UntilHealth(host, "can't be written to 'dead'");
        await test.UntilCommitted(2);

        await LimitAsync("100000");
        await test.UntilCommitted(5);
        await UntilHealth(host, null);
        Assert.Equal("000002", Assert.Single(await test.DeadLettersAsync()).Key);

        Task LimitAsync(string bytes) => test.Client.Admin.AlterTopicConfigsAsync(
            "dead", new Dictionary<string, string?> { ["max.message.bytes"] = bytes }, [], Token);
    }

    [Theory]
    [InlineData(null, "workers.dlq", null, "-1")]
    [InlineData("dead", "dead", null, "-1")]
    [InlineData("dead", "dead", "3600000", "3600000")]
    [InlineData("missing", "missing", null, "-1")]
    public async Task Dead_letters_expire_only_by_their_topics_own_retention(
        string? option, string topic, string? own, string retention)
    {
        await using Scenario test = await CreateAsync();
        Dictionary<string, string?> configs = new() { ["retention.ms"] = own };
        await test.Client.Configs.AlterAsync(ConfigResourceType.Topic, "dead", configs, token: Token);
        await test.SendAsync(0, 2);
        await test.StartAsync(
            new() { DeadLetterTopic = option, ShouldRetry = _ => false },
            (record, _) => record.Offset.Value == 0 ? throw new FormatException() : Task.CompletedTask);
        await test.UntilCommitted(2);

        Assert.Equal(retention, (await test.Client.Admin.DescribeTopicConfigsAsync(topic, Token))["retention.ms"]);
        Assert.Equal(1, (await test.Client.Queues.DescribeUsageAsync("workers", Token))!.DeadLetters);
        Assert.Equal(topic, (await test.Client.Queues.RedriveAsync("workers", token: Token)).DeadLetterTopic);
        await Until(() => test.Handled.Count == 2);
        Assert.Equal([1, 0], test.Handled);
        Assert.Equal(0, (await test.Client.Queues.DescribeUsageAsync("workers", Token))!.DeadLetters);
    }

    [Fact]
    public async Task A_dead_letter_with_the_headers_of_release_1_4_is_read_and_redriven()
    {
        await using Scenario test = await CreateAsync();
        await using var producer = test.Client.CreateProducer<string, int>();
        string[] stored =
        [
            "topic=in", "partition=0", "offset=9", "timestamp=2026-01-02T03:04:05.0000000+00:00", "group=workers",
            "attempts=5", "error=System.IO.IOException: down",
        ];
        KeyValuePair<string, byte[]?>[] headers =
        [
            .. from header in stored
               let parts = header.Split('=')
               select KeyValuePair.Create($"dead-letter.{parts[0]}", (byte[]?)Encoding.UTF8.GetBytes(parts[1])),
        ];
        await producer.SendAsync(new("dead", "k", 7) { Headers = headers }, Token);
        await test.StartAsync(new() { DeadLetterTopic = "dead" });

        await Until(async () => (await test.Client.Queues.DescribeUsageAsync("workers", Token))!.DeadLetters == 1);
        Assert.Equal((9, 5), DeadLetter.From(headers) is { } from ? (from.Offset.Value, from.DeliveryCount) : default);
        await test.Client.Queues.RedriveAsync("workers", token: Token);
        await Until(() => test.Handled.Contains(7));
    }

    [Theory]
    [InlineData("typed")]
    [InlineData("batch")]
    [InlineData("raw")]
    public async Task A_send_that_is_not_awaited_fails_its_call(string kind)
    {
        await using Scenario test = await CreateAsync();
        await test.SendAsync(0, 1);
        await using var typed = test.Client.CreateProducer<string, int>();
        await using Producer raw = test.Client.CreateProducer();
        int calls = 0;
        IDisposable? delay = null;
        await test.StartAsync(new(), (_, token) =>
        {
            // The leader's refusal arrives after the handler has returned.
            delay?.Dispose();
            delay = calls == 0 ? test.Cluster.DelayClients(TimeSpan.FromSeconds(1)) : null;
            ProducerRecord<string, int> output = Output(++calls, isValid: calls > 1);
            Task sent = kind switch
            {
                "typed" => typed.SendAsync(output, token),
                "batch" => typed.SendBatchAsync([output], token),
                _ => raw.SendAsync(new() { Topic = "dead", Value = new byte[1], Headers = output.Headers }, token),
            };
            return sent.IsCompleted ? sent : Task.CompletedTask;
        });

        await test.UntilCommitted(1);
        Assert.Equal(2, calls);
        Assert.Single(await test.DeadLettersAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Without_a_dead_letter_topic_a_failed_record_is_never_skipped(bool isRetriable)
    {
        await using Scenario test = await CreateAsync();
        await test.SendAsync(0, 5, keys: 1);
        IHost host = await test.StartAsync(
            new() { ShouldRetry = _ => isRetriable, DeadLetterTopic = "" },
            (record, _) => record.Value == 2 ? throw new IOException() : Task.CompletedTask);
        await UntilHealth(host, "in-0 offset 2 blocks its partition");
        await host.StopAsync(Token);
        await test.StartAsync(new());
        await test.UntilCommitted(5);

        Assert.Equal([0, 1, 2, 3, 4], test.Handled);
    }
}
