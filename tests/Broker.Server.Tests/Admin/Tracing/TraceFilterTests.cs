using System.Text;
using Broker.Metadata.Fields;
using Broker.Protocol.Records;
using Broker.Server.Admin.Tracing;
using Broker.Server.Exchanges.Messaging.Messages;
using Broker.Server.Routing;
using Xunit;

namespace Broker.Server.Tests.Admin.Tracing;

public sealed class TraceFilterTests
{
    [Theory]
    [InlineData("", "routing-key", "orders.new", true)]
    [InlineData("shop", "routing-key", "orders.new", true)]
    [InlineData("", "routing-key", "orders", false)]
    [InlineData("", "any", "orders.new", true)]
    [InlineData("shop", null, "orders.new", false)]
    [InlineData("shop", "header:attempt", "42", true)]
    [InlineData("shop", "any", "42", true)]
    [InlineData("shop", "any", "4", false)]
    [InlineData("shop", "body", "pizza", true)]
    [InlineData("shop", "any", "pizza", true)]
    [InlineData("shop", null, "pizza", false)]
    [InlineData("shop", null, "/wAB", true)]
    [InlineData("shop", "correlation-id", "ff 00 01", true)]
    [InlineData("shop", "message-id", "ff0001", false)]
    public void An_AMQP_message_is_found_by_what_the_tools_show(string exchange, string? field, string text, bool finds)
    {
        BasicProperties properties = new BasicProperties { Headers = FieldTable.Of(("attempt", FieldValue.Of(42))) }
            .With(BasicField.CorrelationId, [0xff, 0, 1]);
        BasicMessage message = new(exchange, "orders.new", properties.ToBytes(), "{\"item\":\"pizza\"}"u8.ToArray());

        Assert.Equal(finds, new TraceFilter(text, field).Matches(Store(BasicRecord.Write(message, properties))));
    }

    [Theory]
    [InlineData("00000000010e6f726465722d37", "order-7", true)]
    [InlineData("0000000001000a076f726465722d37", "order-7", true)]
    [InlineData("0000000001226f726465722d3722", "order-7", true)]
    [InlineData("0000000001106f726465722d3737", "order-7", false)]
    [InlineData("00000000010e", "7", true)]
    [InlineData("00000000010e", "14", false)]
    public void A_key_with_a_schema_is_found_by_its_strings_or_reported(string key, string text, bool finds)
    {
        IncomingRecord record = Store(new(Convert.FromHexString(key), null));
        TraceFilter filter = new(text, field: null);

        Assert.Equal((finds, true), (filter.Matches(record), filter.HasEncodedField(record)));
        Assert.False(new TraceFilter(text, "message-id").HasEncodedField(record));
    }

    [Theory]
    [InlineData(0xff, 3)]
    [InlineData(0xff, 1000)]
    [InlineData(0x07, 4)]
    [InlineData('a', 1000)]
    public void A_key_is_found_as_a_trace_shows_it(int fill, int length)
    {
        IncomingRecord record = Store(new(Enumerable.Repeat((byte)fill, length).ToArray(), null));

        Assert.True(new TraceFilter(FoundRecord.Describe("t", record, isDelayed: false).Key!, null).Matches(record));
    }

    [Fact]
    public void Text_is_not_found_by_its_Base64() =>
        Assert.False(new TraceFilter("YWJj", null).Matches(Store(new(Encoding.UTF8.GetBytes("abc"), null))));

    private static IncomingRecord Store(OutgoingRecord record)
    {
        using var builder = new RecordBatchBuilder();
        using var reader = new RecordBatchReader();
        builder.Append(0, record.Key, record.Value, record.Headers);
        reader.Open(builder.Build());
        Assert.True(reader.TryRead(out RecordView view));
        return IncomingRecord.Of(view, 0);
    }
}
