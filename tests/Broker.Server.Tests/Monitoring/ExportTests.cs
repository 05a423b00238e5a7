using System.Diagnostics.Metrics;
using Broker.Server.Http;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using Xunit;

namespace Broker.Server.Tests.Monitoring;

public sealed class ExportTests
{
    private const string Name = "broker.topic.churn";

    [Fact]
    public void Only_current_series_are_exported_however_many_have_come_and_gone()
    {
        const int PerRound = 500;
        int first = 0;
        using var meter = new Meter("Churn");
        meter.CreateObservableGauge(Name, () => Enumerable.Range(first, PerRound)
            .Select(id => new Measurement<long>(1, new KeyValuePair<string, object?>("topic", id))));
        using var exporter = new SeriesCounter();
        using MeterProvider provider = Sdk.CreateMeterProviderBuilder().AddBrokerMeters().AddMeter(meter.Name)
            .AddReader(new BaseExportingMetricReader(exporter)).Build();

        for (; first < 30_000; first += PerRound)
        {
            provider.ForceFlush();
            Assert.Equal((first, PerRound), (first, exporter.Series));
        }
    }

    [Fact]
    public void A_metric_with_fixed_labels_reserves_a_fraction_of_the_memory()
    {
        using var meter = new Meter("Sizes");
        using MeterProvider provider = Sdk.CreateMeterProviderBuilder().AddBrokerMeters().AddMeter(meter.Name)
            .AddReader(new BaseExportingMetricReader(new SeriesCounter())).Build();

        long ordinary = BytesOf("broker.peer.sample");

        Assert.InRange(BytesOf("broker.replication.sample"), 1, ordinary / 3);

        long BytesOf(string name)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            meter.CreateObservableGauge(name, () => 1L);
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    private sealed class SeriesCounter : BaseExporter<Metric>
    {
        public int Series { get; private set; }

        public override ExportResult Export(in Batch<Metric> batch)
        {
            Series = 0;
            foreach (Metric metric in batch)
            {
                foreach (ref readonly MetricPoint point in metric.GetMetricPoints())
                    Series += metric.Name == Name && point.Tags.Count == 1 ? 1 : 0;
            }

            return ExportResult.Success;
        }
    }
}
