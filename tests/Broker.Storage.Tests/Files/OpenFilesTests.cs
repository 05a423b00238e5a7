using Xunit;

namespace Broker.Storage.Tests.Files;

public sealed class OpenFilesTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("open-files-").FullName;
    private readonly OpenFiles _files = new(new PosixFileSystem(), capacity: 3);

    public void Dispose()
    {
        _files.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public void Lesson_30_the_longest_unused_go_first_and_what_is_held_stays()
    {
        FileLease held = Lease(0);
        for (int i = 1; i < 10; i++)
            Lease(i).Dispose();

        Assert.Equal(3, _files.Count);
        held.File.Write(new byte[1], 0);
        held.Dispose();
        Assert.Equal(3, _files.Count);
    }

    [Fact]
    public void What_nobody_used_for_two_sweeps_is_closed()
    {
        FileLease held = Lease(0);
        Lease(1).Dispose();
        _files.CloseUnused();
        Assert.Equal(2, _files.Count);
        Lease(2).Dispose();
        _files.CloseUnused();
        Assert.Equal(2, _files.Count);
        Lease(2).Dispose();
        _files.CloseUnused();
        Assert.Equal(2, _files.Count);
        held.Dispose();
        _files.CloseUnused();
        _files.CloseUnused();
        Assert.Equal(0, _files.Count);
        Lease(0).Dispose();
        Assert.Equal(1, _files.Count);
    }

    [Fact]
    public void What_lay_in_a_directory_that_is_gone_is_made_anew()
    {
        string gone = Path.Combine(_directory, "gone");
        string file = Path.Combine(gone, "file");
        Directory.CreateDirectory(gone);
        _files.Lease(file, FileMode.OpenOrCreate).Dispose();
        Lease(0).Dispose();
        Directory.Delete(gone, recursive: true);
        _files.ForgetBelow(gone);
        Assert.Equal(1, _files.Count);

        Directory.CreateDirectory(gone);
        using FileLease again = _files.Lease(file, FileMode.OpenOrCreate);
        again.File.Write(new byte[5], 0);
        Assert.Equal(5, new FileInfo(file).Length);
    }

    [Fact]
    public void A_file_that_is_replaced_while_it_is_being_opened_is_not_cached()
    {
        string path = Path.Combine(_directory, "file");
        File.WriteAllBytes(path, new byte[1]);
        using var disk = new PosixFileSystem();
        var system = new ObservedOpens(disk);
        using var files = new OpenFiles(system);
        system.Opened = opened =>
        {
            if (opened.Length != 1)
                return;

            File.Delete(path);
            File.WriteAllBytes(path, new byte[2]);
            files.Forget(path);
        };

        using FileLease lease = files.Lease(path);

        Assert.Equal(2, lease.File.Length);
    }

    [Fact]
    public void A_held_file_stays_open_while_other_threads_share_evict_and_forget_it()
    {
        Parallel.For(0, 5000, i =>
        {
            using FileLease lease = Lease(i % 5);
            if (i % 7 == 0)
                _files.Forget(lease.Path);
            Assert.Equal(0, lease.File.Length);
        });

        _files.CloseUnused();
        _files.CloseUnused();
        Assert.Equal(0, _files.Count);
    }

    private FileLease Lease(int file) => _files.Lease(Path.Combine(_directory, $"{file}"), FileMode.OpenOrCreate);

    private sealed class ObservedOpens(IFileSystem inner) : IFileSystem
    {
        public Action<IFile>? Opened { get; set; }

        public IFile Open(string path, FileMode mode)
        {
            IFile file = inner.Open(path, mode);
            Opened?.Invoke(file);
            return file;
        }

        public bool FileExists(string path) => inner.FileExists(path);

        public bool DirectoryExists(string path) => inner.DirectoryExists(path);

        public void CreateDirectory(string path) => inner.CreateDirectory(path);

        public IReadOnlyList<string> ListFiles(string directory) => inner.ListFiles(directory);

        public IReadOnlyList<string> ListDirectories(string directory) => inner.ListDirectories(directory);

        public void Rename(string from, string to) => inner.Rename(from, to);

        public void DeleteFile(string path) => inner.DeleteFile(path);

        public void DeleteDirectory(string path) => inner.DeleteDirectory(path);

        public void FlushDirectory(string path) => inner.FlushDirectory(path);

        public void FlushFiles(IReadOnlyList<IFile> files) => inner.FlushFiles(files);

        public void FlushFileSystem(string path) => inner.FlushFileSystem(path);

        public long AvailableBytes(string path) => inner.AvailableBytes(path);

        public long TotalBytes(string path) => inner.TotalBytes(path);

        public IDisposable? TryLock(string path) => inner.TryLock(path);
    }
}
