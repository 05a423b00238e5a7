using System.Diagnostics;
using Broker.Cli.Commands.Perf;
using Xunit;

namespace Broker.Cli.Tests.Commands.Perf;

public sealed class MeasurementTests
{
    [Fact]
    public void A_stall_counts_for_every_record_that_it_delays_and_the_warm_up_does_not_count()
    {
        long second = Stopwatch.Frequency, now = second;
        SendSchedule schedule = new(now, rate: 100, TimeSpan.FromSeconds(1), null, TimeSpan.FromSeconds(10));
        Measurement measurement = new();
        measurement.StartAt(schedule.MeasureFrom);

        // One send blocks for the last second of the run, and one more.
        while (schedule.TryNext(now, out long sequence, out long due))
        {
            now = Math.Max(now, due) + (sequence == 1000 ? 2 * second : 0);
            measurement.Add(1, due, now);
        }

        PerfResult total = measurement.Total();
        Assert.Equal((1100, 1000), (measurement.Seen, total.Records));
        Assert.Equal(0, total.Latency!.P50);
        Assert.InRange(total.Latency.P95, 1490, 1520);
    }

    [Fact]
    public void Duplicates_and_records_of_other_producers_are_not_counted()
    {
        Payloads payloads = new(PayloadKind.Random, 20);
        Receipts receipts = new(payloads, null);
        byte[] value = new byte[20];
        receipts.Add(payloads.Read(value), 9);
        foreach (int sequence in Enumerable.Range(0, 200).Append(3).Append(199))
        {
            payloads.Fill(value, sequence, due: 5);
            receipts.Add(payloads.Read(value), 9);
        }

        Assert.Equal((200, 2), (receipts.Measurement.Seen, receipts.Duplicates));
    }
}
