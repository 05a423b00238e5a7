using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Text;
using Xunit;

namespace Broker.Client.Tests.EndToEnd;

/// <summary>Runs alone, because a trace listener adds headers to the records of the whole process.</summary>
[CollectionDefinition(nameof(TelemetryTests), DisableParallelization = true)]
[Collection(nameof(TelemetryTests))]
public sealed class TelemetryTests(SharedCluster shared) : ClusterTest(shared)
{
    [Fact]
    public async Task The_loop_body_runs_in_the_trace_of_the_sender()
    {
        await FillAsync(1, 0);
        ConcurrentQueue<Activity> ended = [];
        using ActivityListener listener = new()
        {
            ShouldListenTo = source => source.Name == ClientTelemetry.Name,
            Sample = (ref _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = ended.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        Activity request = new Activity("request") { TraceStateString = "a=b" }.Start();
        await WriteAsync(1, [1, 2]);
        request.Stop();
        await using var consumer = Client.CreateConsumer<string, int>(InGroup);
        consumer.Subscribe(Topic);

        await foreach (var record in consumer.ReadAsync(Token))
        {
            Activity span = Activity.Current!;
            Assert.Equal((request.TraceId, "a=b"), (span.TraceId, span.TraceStateString));
            Assert.Equal(span.ParentId, Encoding.UTF8.GetString(record.Headers[0].Value!));
            Assert.Equal(record.Offset.Value, span.GetTagItem("messaging.kafka.offset"));
            if (record.Value == 2)
                break;
        }

        await UntilAsync(() => ended.Count == 4);
        Assert.Null(Activity.Current);
        Assert.Equal(2, ended.Count(span => span.DisplayName == $"send {Topic}" && span.Parent == request));
        Assert.Equal(2, ended.Count(span => span.DisplayName == $"process {Topic}"));
    }

    [Fact]
    public async Task Sent_and_consumed_records_are_counted()
    {
        ConcurrentDictionary<string, long> sums = [];
        using MeterListener listener = new();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Name == ClientTelemetry.Name)
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>(
            (instrument, value, _, _) => sums.AddOrUpdate(instrument.Name, value, (_, sum) => sum + value));
        listener.Start();

        await FillAsync(2, 7);
        await ValuesAsync(Topic);

        Assert.Equal((7, 7), (sums["messaging.client.sent.messages"], sums["messaging.client.consumed.messages"]));
    }
}
