using Broker.Model;
using Broker.Server.Groups.Consumer;
using Broker.Server.Groups.Consumer.Log;
using Broker.Server.Groups.Log;
using Xunit;

namespace Broker.Server.Tests.Groups.Consumer.Log;

/// <summary>The records as Kafka's tools expect them. That each comes back as it went, its world shows.</summary>
public sealed class ConsumerRecordCodecTests
{
    private const string Topic = "00000001000100010000000000000000";

    private static readonly PartitionId Partition = new(new TopicId(new Guid(1, 1, 1, new byte[8])), 3);

    [Fact]
    public void An_epoch_carries_its_beginning_where_others_skip_it() => Check(
        new EpochRecord("g", 5, 0x63),
        "0003" + "000167",
        "0000" + "00000005" + "01" + "904E" + "08" + "0000000000000063");

    [Fact]
    public void What_a_member_has_is_told_with_what_it_gives_up() => Check(
        new AssignmentRecord("g", "m", new CurrentAssignment(
            5, 4, MemberState.Revoking, PartitionSet.Of([Partition]), PartitionSet.Empty)),
        "0008" + "000167" + "00016D",
        "0000" + "00000005" + "00000004" + "01" + "02" + Topic + "02" + "00000003" + "00" + "01" + "00");

    [Fact]
    public void What_is_gone_has_no_value() =>
        Check(new TargetRecord("g", "m", null), "0007" + "000167" + "00016D", null);

    private static void Check(ConsumerGroupRecord record, string expectedKey, string? expectedValue)
    {
        (byte[] key, byte[]? value) = GroupRecordCodec.Encode(record);
        Assert.Equal(expectedKey, Convert.ToHexString(key));
        Assert.Equal(expectedValue, value is null ? null : Convert.ToHexString(value));
        Assert.Equal(
            record, GroupRecordCodec.Decode(key, value is null ? default(ReadOnlyMemory<byte>?) : value.AsMemory()));
    }
}
