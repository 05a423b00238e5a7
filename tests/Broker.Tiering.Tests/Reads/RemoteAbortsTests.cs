using Broker.Model;
using Broker.Server.Partitions.Transactions;
using Broker.Tiering.Reads;
using Broker.Tiering.Tests.Manifests;
using Xunit;

namespace Broker.Tiering.Tests.Reads;

public sealed class RemoteAbortsTests
{
    /// <summary>The transaction has no records in the first object, which therefore need not list it.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_read_across_objects_lists_a_spanning_transaction_once(bool isListedInBoth)
    {
        var spanning = new AbortedTransaction(new ProducerId(1), new Offset(2), new Offset(27), Offset.Zero);
        (Offset from, Offset middle, Offset end) = (new(10), new(20), new(30));
        List<AbortedTransaction> aborted = [];

        RemoteReader.AddAborted(
            Archive.Build(from, 10, 1, isListedInBoth ? [spanning] : []).Index, from, null, middle, aborted);
        RemoteReader.AddAborted(Archive.Build(middle, 10, 1, spanning).Index, from, middle, end, aborted);

        Assert.Equal([spanning], aborted);
    }
}
