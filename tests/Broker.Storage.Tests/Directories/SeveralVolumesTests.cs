using Broker.Model;
using Xunit;

namespace Broker.Storage.Tests.Directories;

/// <summary>A real data directory with one directory linked to a second file system.</summary>
public sealed class SeveralVolumesTests : IDisposable
{
    private static readonly PartitionId Partition = new(TopicId.New(new Random(1)), 0);

    private readonly PosixFileSystem _files = new();
    private readonly string _root = Directory.CreateTempSubdirectory("broker-volumes-").FullName;
    private readonly string _second;

    public SeveralVolumesTests()
    {
        Assert.SkipWhen(HostPlatform.UsesPortableIo, "needs Linux");
        _second = Directory.CreateDirectory(Path.Combine("/dev/shm", Path.GetFileName(_root))).FullName;
        using DataDirectory directory = Open();
        directory.MakePartition(Partition);
    }

    public static TheoryData<string> LogDirectories => ["topics", $"topics/{Partition.Topic}", $"topics/{Partition}"];

    private string Segment => At($"topics/{Partition}/0.log");

    public void Dispose()
    {
        _files.Dispose();
        Directory.Delete(_root, recursive: true);
        Directory.Delete(_second, recursive: true);
    }

    [Theory]
    [MemberData(nameof(LogDirectories))]
    [InlineData("journal")]
    [InlineData("votes")]
    [InlineData("metadata")]
    public void Flushes_include_a_linked_directory_before_any_file_in_it_is_opened(string linked)
    {
        Link(linked);
        Assert.DoesNotContain(_files.VolumeOf(_second), Flushed());

        using DataDirectory directory = Open();

        Assert.Equal([_root, At(linked)], directory.Volumes);
        Assert.Equal(linked.StartsWith("topics", StringComparison.Ordinal), directory.LogVolumes.Contains(At(linked)));
        Assert.Equivalent(new[] { _files.VolumeOf(_root), _files.VolumeOf(_second) }, Flushed(), strict: true);
    }

    [Fact]
    public void Flushes_include_the_volume_of_any_file_that_is_opened_later()
    {
        File.WriteAllText(Path.Combine(_second, "moved"), "records");
        File.CreateSymbolicLink(Segment, Path.Combine(_second, "moved"));

        using IFile file = _files.Open(Segment, FileMode.Open);

        Assert.Contains(_files.VolumeOf(_second), Flushed());
    }

    [Theory]
    [MemberData(nameof(LogDirectories))]
    [InlineData("stray")]
    public void A_stray_replica_is_kept_on_the_linked_volume(string linked)
    {
        Link(linked);
        using DataDirectory directory = Open();

        string kept = directory.SetAside(Partition);
        directory.DeletePartition(Partition);

        Assert.Equal("records", File.ReadAllText(Path.Combine(kept, "0.log")));
        Assert.Equal(_files.VolumeOf(_second), _files.VolumeOf(kept));
        Assert.Empty(directory.Partitions());
    }

    [Theory]
    [MemberData(nameof(LogDirectories))]
    public void Deleting_a_replica_frees_its_volume_and_keeps_the_link(string linked)
    {
        Link(linked);
        using DataDirectory directory = Open();

        directory.DeletePartition(Partition);

        Assert.Empty(Directory.GetFiles(_second, "*", SearchOption.AllDirectories));
        Assert.Empty(directory.Partitions());
        Assert.True(_files.IsLinkOrMount(At(linked)));
    }

    [Theory]
    [InlineData("journal", "0.wal")]
    [InlineData("votes", "journal.1")]
    [InlineData("metadata", "metadata/0")]
    public void Corrupt_files_leave_a_linked_directory_and_other_files_stay(string linked, string own)
    {
        Link(linked);
        Directory.CreateDirectory(Path.GetDirectoryName(At($"{linked}/{own}"))!);
        File.WriteAllText(At($"{linked}/{own}"), "corrupt");
        File.WriteAllText(At($"{linked}/notes.txt"), "unrelated");

        string kept = KeptDirectories.MoveDamaged(_files, At(linked));

        Assert.Equal("corrupt", File.ReadAllText(Path.Combine(kept, own)));
        Assert.Equal([At($"{linked}/notes.txt")], Directory.GetFileSystemEntries(At(linked)));
        Assert.True(DirectoryContents.IsDeleted(_files, At(linked)));
    }

    [Fact]
    public void A_new_broker_accepts_a_freshly_formatted_volume_as_topics()
    {
        Directory.CreateDirectory(At("new/topics/lost+found"));
        using var directory = DataDirectory.Open(_files, At("new"), new BrokerId(1), new Random(1));
        Assert.Empty(directory.Partitions());
    }

    [Fact]
    public void Mount_points_are_recognized()
    {
        Assert.True(_files.IsLinkOrMount("/dev/shm"));
        Assert.False(_files.IsLinkOrMount(_second));
        Assert.False(_files.IsLinkOrMount(At("missing")));
    }

    private DataDirectory Open() => DataDirectory.Open(_files, _root, new BrokerId(1), new Random(1));

    private string At(string name) => Path.Combine(_root, name);

    private void Link(string name)
    {
        Directory.CreateDirectory(At(name)).Delete(recursive: true);
        Directory.CreateSymbolicLink(At(name), _second);
        Directory.CreateDirectory(Path.GetDirectoryName(Segment)!);
        File.WriteAllText(Segment, "records");
    }

    private List<ulong?> Flushed()
    {
        List<ulong?> devices = [];
        _files.Volumes.FlushEach((descriptor, path) => devices.Add(Libc.DeviceOf(descriptor, path)));
        return devices;
    }
}
