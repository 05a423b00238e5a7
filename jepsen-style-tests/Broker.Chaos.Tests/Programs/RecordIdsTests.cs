using System.Text;
using Broker.Chaos.Clusters;
using Broker.Chaos.Programs;
using Broker.Client;
using Broker.Model;
using Xunit;

namespace Broker.Chaos.Tests.Programs;

public sealed class RecordIdsTests
{
    private static readonly TopicPartition Partition = new("t", 0);

    [Theory]
    [InlineData("value", null)]
    [InlineData("key", "{}")]
    [InlineData("header:trace", null)]
    [InlineData("json:order.id", null)]
    [InlineData("json:$.lines.1", """{"lines":[5,"order-{id}"]}""")]
    [InlineData(@"regex:n=(\d+)", "v2 n={id} x9")]
    public void The_id_of_a_copied_record_is_found(string location, string? template)
    {
        RecordIds ids = new(location, template);
        ProducerRecord sent = ids.Write(Partition, 4711);
        ConsumedRecord copy =
            new(Partition, default, default, sent.Key?.ToArray(), sent.Value?.ToArray(), sent.Headers!);

        Assert.Equal((4711, 4711), (ids.Find(copy), ids.Read(copy)));
    }

    [Theory]
    [InlineData("value", "done 17", 17L)]
    [InlineData("value", "17 of 20", null)]
    [InlineData("json:id", """{"id":17.0}""", 17L)]
    [InlineData("json:id", """{"id":17.5}""", null)]
    [InlineData("json:id", """{"other":17}""", null)]
    [InlineData("json:id", "17 is no JSON", null)]
    public void An_ambiguous_id_is_not_guessed(string location, string value, long? id) => Assert.Equal(
        id,
        new RecordIds(location, null).Find(new(Partition, default, default, null, Encoding.UTF8.GetBytes(value), [])));

    [Theory]
    [InlineData("id", null)]
    [InlineData("json:", null)]
    [InlineData("regex:(", null)]
    [InlineData("value", "constant")]
    public void An_unusable_location_is_rejected(string location, string? template) =>
        Assert.Throws<ClusterException>(() => new RecordIds(location, template));
}
