using Broker.Server.Configuration;
using Broker.Tiering.Stores;
using Broker.Tiering.Stores.External;
using Tiers;
using Xunit;

namespace Broker.Tiering.Tests.Stores.External;

public sealed class DirectoryStoreTests : StoreConformance, IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("store-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public async Task A_directory_that_disappears_is_an_outage_and_is_not_created_again()
    {
        using IObjectStore store = Open("mount");
        (await store.PutAsync("k", Bytes(1), Token)).ThrowIfFailed();
        Directory.Move($"{_root}/mount", $"{_root}/away");

        Assert.Equal(StoreStatus.Unavailable, (await store.GetAsync("k", Token)).Status);
        Assert.Equal(StoreStatus.Unavailable, (await store.ListAsync("", null, Token)).Status);
        Assert.Equal(StoreStatus.Unavailable, (await store.PutAsync("k", Bytes(2), Token)).Status);
        Directory.Move($"{_root}/away", $"{_root}/mount");
        Assert.Equal(Bytes(1), (await store.GetAsync("k", Token)).OrThrow());
    }

    [Theory]
    [InlineData("nas:/export ROOT/my\\040share/ nfs defaults,nofail 0 0", false)]
    [InlineData(null, false)]
    [InlineData("#nas:/export ROOT/my\\040share nfs defaults 0 0\n/dev/sda1 / ext4 defaults 0 1", true)]
    [InlineData("/srv ROOT/my\\040share none defaults,bind 0 0", true)]
    public async Task Nothing_is_written_to_the_mount_point_of_a_share_that_is_not_mounted(string? fstab, bool writes)
    {
        Assert.SkipWhen(Broker.Storage.HostPlatform.UsesPortableIo, "Only Linux reports a directory's device.");
        string share = Directory.CreateDirectory($"{_root}/my share").FullName;
        string units = Directory.CreateDirectory($"{_root}/etc/systemd/system").FullName;
        await File.WriteAllTextAsync(
            fstab is null ? $"{units}/{MountTable.UnitsOf(share).Last()}" : $"{_root}/etc/fstab",
            fstab?.Replace("ROOT", _root) ?? "[Mount]\nWhat=nas:/export\n",
            Token);
        using DirectoryStore store = new(StoreLocation.Parse(new Uri($"{share}/prod").AbsoluteUri)!, _root);

        Assert.Equal(!writes, (await store.PutAsync("k", Bytes(1), Token)).Status == StoreStatus.Unavailable);
        Assert.Equal(!writes, (await store.ListAsync("", null, Token)).Status == StoreStatus.Unavailable);
        Assert.Equal(writes, Directory.Exists($"{share}/prod"));
        Assert.True(MountTable.IsMounted("/proc"));

        // The error's remedy works without a restart.
        Directory.Delete($"{_root}/etc", recursive: true);
        (await store.PutAsync("k", Bytes(1), Token)).ThrowIfFailed();
    }

    [Fact]
    public async Task Empty_directories_and_abandoned_files_are_removed()
    {
        Directory.CreateDirectory($"{_root}/s/.tmp");
        await File.WriteAllTextAsync($"{_root}/s/.tmp/old", "", Token);
        await File.WriteAllTextAsync($"{_root}/s/.tmp/new", "", Token);
        File.SetLastWriteTimeUtc($"{_root}/s/.tmp/old", DateTime.UtcNow.AddDays(-1));
        using IObjectStore store = Open("s");

        (await store.PutAsync("a/b/c", Bytes(1), Token)).ThrowIfFailed();
        (await store.DeleteAsync("a/b/c", Token)).ThrowIfFailed();

        Assert.False(Directory.Exists($"{_root}/s/a"));
        Assert.Equal("new", Path.GetFileName(Assert.Single(Directory.GetFiles($"{_root}/s/.tmp"))));
    }

    [Fact]
    public async Task A_listing_continues_inside_a_directory()
    {
        using IObjectStore store = Open("s");
        foreach (string key in new[] { "a/1", "b/1", "b/2", "c" })
            (await store.PutAsync(key, Bytes(1), Token)).ThrowIfFailed();

        Assert.Equal(["b/2", "c"], (await store.ListAsync("", "b/1", Token)).OrThrow().Objects.Select(o => o.Key));
    }

    [Fact]
    public async Task Root_leaves_nothing_that_locks_out_the_owner_of_the_directory()
    {
        Requires.That(OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess, "root on Linux");
        var broker = new FileOwner(65534, 65534);
        broker.Give(_root);
        using (IObjectStore tested = Open("a/s"))
            await AccessTest.RunAsync(tested, new Random(1), Token);
        Assert.Empty(Directory.GetFileSystemEntries(_root));

        using (IObjectStore store = Open("a/s"))
            (await store.PutAsync("b/c/d", Bytes(1), Token)).ThrowIfFailed();
        string[] entries = Directory.GetFileSystemEntries(_root, "*", SearchOption.AllDirectories);
        Assert.Equal(Enumerable.Repeat(broker, 7), entries.Select(FileOwner.Of));
    }

    [Theory]
    [InlineData("755", "700", "600")]
    [InlineData("777", "700", "600")]
    [InlineData("2775", "2770", "660")]
    public async Task Only_the_owner_and_a_group_that_shares_the_store_have_access(
        string before, string directories, string files)
    {
        if (!OperatingSystem.IsLinux())
            return;

        foreach (string old in (string[])[$"{_root}/s", $"{_root}/s/backup"])
            Directory.CreateDirectory(old).UnixFileMode = (UnixFileMode)Convert.ToInt32(before, 8);
        using (IObjectStore store = Open("s"))
            (await store.PutAsync("topics/a/b", Bytes(1), Token)).ThrowIfFailed();

        foreach (string entry in Directory.GetFileSystemEntries(_root, "*", SearchOption.AllDirectories))
        {
            string mode = Convert.ToString((int)File.GetUnixFileMode(entry), 8);
            Assert.Equal((entry, Directory.Exists(entry) ? directories : files), (entry, mode));
        }
    }

    private protected override IObjectStore Open(string prefix) =>
        ObjectStores.OpenPlain(new RemoteStorageOptions { Url = new Uri(Path.Combine(_root, prefix)).AbsoluteUri });
}
