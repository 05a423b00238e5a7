using Broker.Model;
using Broker.Tiering.Stores;
using Xunit;

namespace Broker.Cli.Tests.Commands.Serving;

public sealed class RemoteStorageCommandTests(CliFixture cli) : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("remote-storage-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task The_store_is_contacted_only_on_request()
    {
        Assert.Contains("test it with --remote-storage", (await RunAsync("config", "check")).Success());
        Assert.False(Directory.Exists($"{_folder}/store"));

        await File.WriteAllTextAsync($"{_folder}/store", "", TestContext.Current.CancellationToken);
        CliResult failed = await RunAsync("config", "check", "--remote-storage");
        Assert.Equal(1, failed.Code);
        Assert.Contains("store is not a directory", failed.Error);
    }

    [Fact]
    public async Task A_running_owner_is_replaced_only_by_force()
    {
        (ClusterId running, ClusterId next) = (ClusterId.New(new Random(1)), ClusterId.New(new Random(2)));
        Directory.CreateDirectory($"{_folder}/store/owner/claims");
        using IObjectStore store = ObjectStores.OpenPlain(new() { Url = $"file://{_folder}/store" });
        CancellationToken token = TestContext.Current.CancellationToken;
        await OwnerObjects.CreateAsync(store, 1, running, 7, token);

        Task<CliResult> claiming = RunAsync("remote-storage", "claim", $"--cluster={next}");
        for (int generation = 2; !claiming.IsCompleted; await Task.Delay(200, token))
            await OwnerObjects.CreateAsync(store, generation++, running, 7, token);

        CliResult refused = await claiming;
        Assert.Equal(1, refused.Code);
        Assert.Contains($"Cluster {running}, or a successor, is running", refused.Error);

        (await RunAsync("remote-storage", "claim", $"--cluster={next}", "--force")).Success();
        Assert.Contains($"owner: cluster {next}", (await RunAsync("config", "check", "--remote-storage")).Success());
    }

    private Task<CliResult> RunAsync(params string[] command) => cli.RunAsync(
    [
        .. command,
        .. cli.Cluster[1].Options.Given.Select(each => $"--set={each.Key}={each.Value}"),
        $"--set=remote.storage.url=file://{_folder}/store",
    ]);
}
