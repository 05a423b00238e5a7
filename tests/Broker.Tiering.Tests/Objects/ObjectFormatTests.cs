using Broker.Model;
using Broker.Server.Partitions.Remote;
using Broker.Server.Partitions.Transactions;
using Broker.Tiering.Objects;
using Broker.Tiering.Stores;
using Broker.Tiering.Tests.Manifests;
using static Broker.Tiering.Tests.Manifests.Archive;

namespace Broker.Tiering.Tests.Objects;

public sealed class ObjectFormatTests
{
    private readonly Archive _archive = new();

    [Fact]
    public async Task Any_changed_byte_and_a_missing_object_are_errors_that_name_it()
    {
        await _archive.AppendAsync(1);
        RemoteEntry entry = _archive.Manifest.Entries[0];
        string key = RemoteKeys.Of(Id, entry);
        for (int position = 0; position < entry.Length; position++)
        {
            _archive.Corrupt(entry, position);
            Assert.Contains(key, (await Assert.ThrowsAsync<CorruptObjectException>(VerifyAsync)).Message);
            _archive.Corrupt(entry, position);
        }

        await VerifyAsync();
        _archive.Bucket.Remove(key);
        Assert.Contains(key, (await Assert.ThrowsAsync<StoreException>(VerifyAsync)).Message);

        Task VerifyAsync() => RemoteObjects.VerifyAsync(_archive.Store, Id, entry, Token);
    }

    [Fact]
    public async Task A_merged_object_keeps_records_epochs_and_aborted_transactions()
    {
        var spanning = new AbortedTransaction(new ProducerId(1), new Offset(2), new Offset(17), new Offset(18));
        var inner = new AbortedTransaction(new ProducerId(2), new Offset(11), new Offset(12), new Offset(2));
        await _archive.AppendAsync(1, records: 10, term: 1, spanning);
        await _archive.AppendAsync(1, records: 10, term: 3, inner, spanning);
        await _archive.MergeAsync([.. _archive.Manifest.Entries]);

        RemoteEntry merged = Assert.Single(_archive.Manifest.Entries);
        ObjectIndex index = await ObjectIndex.ReadAsync(_archive.Store, Id, merged, Token);
        Assert.Equal([inner, spanning], index.Aborted.AsEnumerable());
        Assert.Equal(_archive.Manifest.Epochs.AsEnumerable(), index.Epochs.AsEnumerable());
        Assert.Equal((19, 20), (merged.MaxTimestamp, index.LastIndex.Value));
        byte[] bytes = _archive.Bucket.Find(RemoteKeys.Of(Id, merged))!;
        for (int offset = 0; offset < 20; offset++)
        {
            ObjectBlock block = index.Blocks[index.BlockOf(new Offset(offset))];
            Assert.True(block.Matches(bytes.AsSpan(block.Position, block.Length)));
            Assert.Equal(offset, bytes[block.Position + ((offset - block.First.Value) * RecordBytes)]);
        }
    }
}
