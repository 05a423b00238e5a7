using Broker.Model;
using Broker.Protocol.Records;
using Broker.Server.Partitions;
using Broker.Storage;
using Xunit;

namespace Broker.Server.Tests.Partitions;

public sealed class EntryPayloadsTests
{
    private static readonly byte[] Marker = new TransactionMarker(IsCommit: true, 1).ToBatch(new ProducerId(1), 0, 0);

    [Fact]
    public void A_batch_must_be_whole_and_have_the_offsets_of_its_entry()
    {
        Assert.True(IsValid(EntryKind.Data, Marker));
        Assert.False(IsValid(EntryKind.Data, Marker[..20]));
        Assert.False(IsValid(EntryKind.Data, [.. Marker, 0]));
        Assert.False(IsValid(EntryKind.Data, Marker, offset: 1));
        Assert.False(IsValid(EntryKind.Data, Marker, span: 2));
    }

    [Fact]
    public void A_marker_a_fence_and_a_manifest_must_be_readable()
    {
        byte[] withoutRecord = [.. Marker];
        withoutRecord.AsSpan(RecordBatchLayout.HeaderSize).Clear();

        Assert.False(IsValid(EntryKind.Data, withoutRecord));
        Assert.True(IsValid(EntryKind.WriteFence, new byte[8]));
        Assert.False(IsValid(EntryKind.WriteFence, new byte[7]));
        Assert.False(IsValid(EntryKind.RemoteManifest, new byte[7]));
    }

    private static bool IsValid(EntryKind kind, byte[] payload, long offset = 0, int span = 1)
    {
        SharedBuffer buffer = SharedBuffer.Rent(EntryFrame.HeaderSize + payload.Length);
        payload.CopyTo(buffer.Span[EntryFrame.HeaderSize..]);
        var header = new EntryHeader
        {
            Index = new LogIndex(1),
            Term = new Term(1),
            Kind = kind,
            Offset = new Offset(offset),
            OffsetSpan = span,
            Mark = default,
        };
        bool isValid = EntryPayloads.IsValid(EntryFrame.Seal(buffer, 0, payload.Length, header));
        buffer.Release();
        return isValid;
    }
}
