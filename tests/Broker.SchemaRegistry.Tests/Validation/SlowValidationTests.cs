using Broker.Metadata;
using Broker.Protocol.Records;
using Broker.SchemaRegistry.Rules;
using Broker.SchemaRegistry.Tests.Support;
using Broker.SchemaRegistry.Validation;
using Broker.Schemas;
using Broker.Server.Partitions;

namespace Broker.SchemaRegistry.Tests.Validation;

public sealed class SlowValidationTests
{
    private static readonly TopicSettings Settings = TopicSettings.Default with
    {
        ValueSchema = new SchemaRule(SchemaValidation.Payload, SubjectNameStrategy.TopicName),
    };

    [Theory]
    [InlineData(1, true)]
    [InlineData(10, false)]
    public async Task Many_slow_records_need_a_smaller_batch_but_one_pause_does_not(int records, bool passes)
    {
        using var broker = new RegistryBench();
        byte[] value = WireFormat.Frame(await broker.RegisterAsync("t-value", Samples.Record("R")), []);
        var validator = new SchemaValidator(broker.View, new SchemaParser(1 << 20), new RacingClock());
        Assert.True(await validator.RefreshAsync(TimeSpan.FromMinutes(1)));

        ISchemaCheck check = validator.Begin("t", Settings, 100, isInline: false, isCurrent: true);
        for (int i = 0; i < records; i++)
            Assert.Null(check.Check(new RecordView { HasValue = true, Value = value }));

        Assert.Equal(passes ? IntakeNeed.None : IntakeNeed.SmallerBatch, check.Need);
    }

    /// <summary>A minute passes between two readings.</summary>
    private sealed class RacingClock : TimeProvider
    {
        private long _now;

        public override long GetTimestamp() => _now += 60 * TimestampFrequency;
    }
}
