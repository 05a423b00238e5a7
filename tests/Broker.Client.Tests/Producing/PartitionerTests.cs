using System.Text;
using Broker.Client.Metadata;
using Broker.Client.Producing;
using Xunit;

namespace Broker.Client.Tests.Producing;

public sealed class PartitionerTests
{
    private const int Partitions = 1009;

    // The partitions are zlib's crc32 of the key, unsigned, modulo their number. Long keys take the vectorized path.
    [Theory]
    [InlineData("a", 1, 137)]
    [InlineData("123456789", 1, 940)]
    [InlineData("clé-49", 1, 577)]
    [InlineData("order-17", 1, 291)]
    [InlineData("0123456789", 7, 767)]
    [InlineData("0123456789", 1000, 686)]
    public void A_key_keeps_its_partition_with_crc32(string text, int repeats, int partition)
    {
        byte[] key = Encoding.UTF8.GetBytes(string.Concat(Enumerable.Repeat(text, repeats)));
        TopicSnapshot topic = new("orders", default, [.. new PartitionLeader[Partitions]]);
        Partitioner partitioner = new(new() { KeyHash = KeyHash.Crc32 });

        Assert.Equal(
            partition, partitioner.Choose(new() { Topic = topic.Name, Key = key }, topic, 1, ClusterSnapshot.Empty));
    }
}
