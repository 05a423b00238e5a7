using System.Buffers;
using Broker.Model;
using Broker.Server.Partitions.Remote;
using Broker.Storage;

namespace Broker.Tiering.Tests.Manifests;

public sealed class RemoteLogTests
{
    private readonly RemoteLog _log = new();

    [Fact]
    public void Only_committed_manifests_are_published()
    {
        Append(index: 5, new RemoteManifest { Version = 1 });
        Append(index: 7, new RemoteManifest { Version = 2 });
        Assert.Null(_log.Manifest);
        Assert.Equal(2, _log.Latest?.Version);

        _log.Committed(new LogIndex(6));
        _log.Truncated(new LogIndex(7));
        _log.Committed(new LogIndex(9));
        Assert.Equal(1, _log.Manifest?.Version);
        Assert.Same(_log.Manifest, _log.Latest);
    }

    [Fact]
    public void A_checkpoint_changes_only_once_there_is_a_manifest()
    {
        var checkpoint = new ArrayBufferWriter<byte>();
        _log.WriteCheckpoint(checkpoint);
        Assert.Equal(0, checkpoint.WrittenCount);

        Append(index: 1, new RemoteManifest { Version = 3 });
        _log.Committed(new LogIndex(1));
        _log.EvictedBelow = new Offset(40);
        _log.WriteCheckpoint(checkpoint);
        checkpoint.Write<byte>([2, 9]);

        var restored = new RemoteLog();
        Assert.Equal([2, 9], restored.Restore(checkpoint.WrittenSpan).ToArray());
        Assert.Equal((3, 40), (restored.Manifest!.Version, restored.EvictedBelow.Value));
    }

    [Theory]
    [InlineData(null, false, false, 50)]
    [InlineData(null, false, true, 10)]
    [InlineData(5L, false, false, 10)]
    [InlineData(20L, false, true, 20)]
    [InlineData(60L, false, true, 50)]
    [InlineData(20L, true, true, 50)]
    public void The_visible_start_lies_between_the_deleted_and_the_local_offset(
        long? start, bool isRetired, bool isTiered, long expected)
    {
        if (start is { } first)
            Append(index: 1, new RemoteManifest { Start = new Offset(first), IsRetired = isRetired });
        _log.Committed(new LogIndex(1));
        Assert.Equal(expected, _log.VisibleStart(new Offset(10), new Offset(50), isTiered).Value);
    }

    private void Append(long index, RemoteManifest manifest)
    {
        byte[] payload = manifest.ToBytes();
        SharedBuffer frame = SharedBuffer.Rent(EntryFrame.HeaderSize + payload.Length);
        payload.CopyTo(frame.Span[EntryFrame.HeaderSize..]);
        var header = new EntryHeader
        {
            Index = new LogIndex(index),
            Term = new Term(1),
            Kind = EntryKind.RemoteManifest,
            Offset = Offset.Zero,
            Mark = default,
        };
        _log.Appended(EntryFrame.Seal(frame, 0, payload.Length, header));
        frame.Release();
    }
}
