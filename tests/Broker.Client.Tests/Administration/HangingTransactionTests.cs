using Broker.Client.Administration;
using Broker.Model;
using Xunit;

namespace Broker.Client.Tests.Administration;

public sealed class HangingTransactionTests
{
    [Theory]
    [InlineData("Ongoing", 5, true)]
    [InlineData("Ongoing", 6, true)]
    [InlineData("Ongoing", 7, false)]
    [InlineData("PrepareCommit", 6, false)]
    [InlineData("Empty", 6, false)]
    public void A_partition_that_is_not_described_may_await_the_marker_of_an_overlapped_transaction(
        string state, short epoch, bool mayEnd)
    {
        var producer = new ProducerId(1);
        var open = new ProducerDescription(new("orders", 0), producer, Epoch: 5, 0, null, 0, Offset.Zero);
        var known = new TransactionDescription("id", state, producer, epoch, TimeSpan.Zero, null, [new("orders", 1)]);

        Assert.Equal(mayEnd, TransactionClient.MayEnd(known, open));
    }
}
