using Broker.Model;
using Broker.Server.Partitions.Remote;
using Broker.Server.Partitions.Transactions;
using Broker.Tiering.Objects;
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
            Archive.Build(from, 10, 1, isListedInBoth ? [spanning] : []).Index, from, middle, aborted);
        RemoteReader.AddAborted(Archive.Build(middle, 10, 1, spanning).Index, middle, end, aborted);

        Assert.Equal([spanning], AbortedLists.Join(aborted));
    }

    [Fact]
    public async Task A_transaction_with_another_start_in_each_object_is_read_and_merged_as_one()
    {
        var first = new AbortedTransaction(new ProducerId(1), new Offset(2), new Offset(17), Offset.Zero);
        AbortedTransaction second = first with { First = new Offset(13) };
        (Offset middle, Offset end) = (new(10), new(20));
        List<AbortedTransaction> read = [];
        RemoteReader.AddAborted(Archive.Build(Offset.Zero, 10, 1, first).Index, Offset.Zero, middle, read);
        RemoteReader.AddAborted(Archive.Build(middle, 10, 1, second).Index, middle, end, read);
        Assert.Equal([first], AbortedLists.Join(read));

        var archive = new Archive();
        await archive.AppendAsync(1, records: 10, term: 1, first);
        await archive.AppendAsync(1, records: 10, term: 1, second);
        await archive.MergeAsync([.. archive.Manifest.Entries]);

        RemoteEntry merged = Assert.Single(archive.Manifest.Entries);
        ObjectIndex index = await ObjectIndex.ReadAsync(archive.Store, Archive.Id, merged, Archive.Token);
        Assert.Equal([first], index.Aborted.AsEnumerable());
    }
}
