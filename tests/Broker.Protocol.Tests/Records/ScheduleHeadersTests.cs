using System.Text;
using Broker.Protocol.Compression;
using Broker.Protocol.Records;
using Xunit;

namespace Broker.Protocol.Tests.Records;

public sealed class ScheduleHeadersTests
{
    [Theory]
    [InlineData(1_000, QueueHeaders.Delay, "99", true)]
    [InlineData(1_000, QueueHeaders.Delay, "100", false)]
    [InlineData(950, QueueHeaders.DeliverAt, "1050", false)]
    [InlineData(0, QueueHeaders.DeliverAt, "1000", true)]
    [InlineData(1_050, QueueHeaders.Delay, "49", true)]
    [InlineData(1_500, QueueHeaders.Delay, "1", false)]
    [InlineData(1_500, QueueHeaders.DeliverAt, "1500", false)]
    [InlineData(1_500, QueueHeaders.TimeToLive, "1", true)]
    public void A_delayed_record_must_be_due_before_retention_can_delete_it(
        long timestamp, string header, string value, bool isValid)
    {
        var rules = new BatchRules(1 << 20) { Schedule = new(Now: 1_000, RetentionMs: 100, UsesAppendTime: false) };
        byte[] bytes = Encoding.ASCII.GetBytes(value);
        using var batch = new RecordBatchBuilder(CompressionType.None);
        batch.Append(timestamp, bytes, bytes, [new(header, bytes)]);

        Assert.Equal(isValid, RecordBatchValidator.Validate(batch.Build(), rules).IsValid);
    }
}
