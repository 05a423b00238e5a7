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

    [Fact]
    public async Task Once_the_log_is_found_unavailable_no_batch_waits_for_it_until_it_is_back()
    {
        using var broker = new RegistryBench();
        var validator = new SchemaValidator(broker.View, new SchemaParser(1 << 20), TimeProvider.System);
        TimeSpan timeout = TimeSpan.FromMinutes(1);
        int known = await broker.RegisterAsync("t-value", Samples.Record("R"));
        Assert.True(await validator.RefreshAsync(timeout));

        broker.Log.IsDown = true;
        Assert.False(await validator.RefreshAsync(timeout));
        Task<bool> next = validator.RefreshAsync(timeout);

        Assert.True(next.IsCompleted);
        Assert.False(await next);
        Assert.Equal((IntakeNeed.None, IntakeNeed.Refresh), (NeedOf(known), NeedOf(known + 1)));

        broker.Log.IsDown = false;
        using var expiry = new CancellationTokenSource(timeout);
        while (!await validator.RefreshAsync(timeout))
            await Task.Delay(5, expiry.Token);

        IntakeNeed NeedOf(int id)
        {
            ISchemaCheck check = validator.Begin("t", Settings, 100, isInline: false, isCurrent: false);
            Assert.Null(check.Check(new RecordView { HasValue = true, Value = WireFormat.Frame(id, []) }));
            return check.Need;
        }
    }

    /// <summary>A minute passes between two readings.</summary>
    private sealed class RacingClock : TimeProvider
    {
        private long _now;

        public override long GetTimestamp() => _now += 60 * TimestampFrequency;
    }
}
