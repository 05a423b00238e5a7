using System.Text;
using Broker.Client;
using Broker.Protocol.Records;
using Broker.Server.Configuration;
using Broker.Storage;
using Broker.Testing;
using Broker.Tiering.Sites;
using Broker.Tiering.Tests.Backups;

namespace Broker.Tiering.Tests.Sites;

/// <summary>Site "a", which creates the cluster, and the standby site "b".</summary>
internal sealed class TwoSites : IAsyncDisposable
{
    private readonly PortReservation _ports = new();

    public TwoSites(int brokers, params string[] settings)
        : this((brokers, settings), (brokers, settings))
    {
    }

    /// <summary>In a setting's value, <c>#</c> stands for the broker's id.</summary>
    public TwoSites((int Brokers, string[] Settings) a, (int Brokers, string[] Settings) b)
    {
        Operations = new(Files.Archive.Store, TimeProvider.System, new Random())
        {
            Confirm = (_, _) => Task.FromResult(true),
        };
        (A, B) = (Create("a", a.Brokers, a.Settings), Create("b", b.Brokers, b.Settings));
    }

    public BackupSite Files { get; } = new();

    public SiteOperations Operations { get; }

    public SiteBroker[] A { get; }

    public SiteBroker[] B { get; }

    public SiteBroker[] All => [.. A, .. B];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public static async Task<TwoSites> StartAsync(int brokers, params string[] settings)
    {
        var sites = new TwoSites(brokers, settings);
        await sites.StartAsync();
        return sites;
    }

    public Task StartAsync()
    {
        Array.ForEach(All, host => host.Start());
        return UntilServingAsync(A);
    }

    public static Task KillAsync(SiteBroker[] site) => Task.WhenAll(site.Select(host => host.KillAsync()));

    /// <summary>A client of these hosts, or of all.</summary>
    public BrokerClient Connect(SiteBroker[]? hosts = null) => BrokerClient.Create(
        ClientOptions.For(string.Join(',', (hosts ?? All).Select(host => host.Options.Listeners[0].Bind))));

    public Task UntilAsync(string what, Func<bool> holds) => UntilAsync(what, () => Task.FromResult(holds()));

    public Task UntilAsync(string what, Func<Task<bool>> holds) => BackupSite.UntilAsync(what, () =>
        All.Select(host => host.Failure).FirstOrDefault(each => each is not null) is { } failure
            ? throw new InvalidOperationException("A broker has failed.", failure)
            : holds());

    public Task UntilServingAsync(SiteBroker[] site) =>
        UntilAsync("the site to serve", () => site.All(host => host.IsServing));

    public Task UntilSurveyAsync(string what, Func<SiteSurvey, bool> holds) => UntilAsync(what, async () =>
        await new SiteLog(Files.Archive.Store).LatestAsync(null, Token) is not null
        && holds(await Operations.SurveyAsync(Token)));

    public Task UntilReadyAsync(string site) => UntilSurveyAsync($"standby {site}", survey =>
        survey.Standbys.Any(each => each.Name == site) && SiteOperations.FindSwitchProblem(survey, site) is null);

    /// <summary>Call it while the site is down, so that its last reports do not count as current.</summary>
    public void ForgetReports(string site) =>
        Array.ForEach(Directory.GetFiles(Files.PathOf(BackupSite.Bucket, "sites", "hosts", site)), File.Delete);

    public async Task SwitchAsync(string site)
    {
        await UntilReadyAsync(site);
        await Operations.SwitchAsync(site, Token);
        await UntilServingAsync(site == "a" ? A : B);
    }

    public Task<SiteRecord> FailOverAsync(string site) =>
        Operations.FailOverAsync(new(site, null, Force: true, AcceptsLoss: false), Token);

    public static SiteDirectory DirectoryOf(SiteBroker host) => new(host.Options, SiteBroker.NewEnvironment());

    public Task<bool> RejoinAsync(SiteBroker host, bool acceptsLoss = false) =>
        new SiteRejoin(Files.Archive.Store, DirectoryOf(host), TimeProvider.System).EraseAsync(acceptsLoss, Token);

    /// <summary>Why the last switch is not lossless; null if it is.</summary>
    public async Task<string?> FindLossAsync()
    {
        Takeover takeover = (await Operations.SurveyAsync(Token)).Record.Takeover!;
        return await new Comparisons(Files.Archive.Store)
            .FindLossAsync(await Operations.ReadPointAsync(takeover, Token), TimeProvider.System, Token);
    }

    /// <summary>The keys of the lost records of a topic.</summary>
    public async Task<List<string>> RescueAsync(SiteBroker[] site, string topic)
    {
        using var files = new PosixFileSystem();
        LostRecords lost = await LostRecords.OpenAsync(
            files, Files.Archive.Store, [.. site.Select(host => host.Options.DataDirectory)], Token);
        List<string> keys = [];
        using var reader = new RecordBatchReader();
        foreach ((_, ReadOnlyMemory<byte> batch) in lost.Read(topic))
        {
            for (reader.Open(batch); reader.TryRead(out RecordView view);)
                keys.Add(Encoding.UTF8.GetString(view.Key));
        }

        Assert.Empty(lost.Warnings);
        return keys;
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync(All);
        Files.Dispose();
        _ports.Dispose();
    }

    private SiteBroker[] Create(string site, int brokers, string[] settings)
    {
        int[] peers = [.. Enumerable.Range(0, brokers).Select(_ => _ports.Next())];
        return [.. peers.Select((peer, at) => new SiteBroker(Load(new(Files.Settings)
        {
            ["broker.id"] = $"{at + 1}",
            ["data.dir"] = Files.PathOf(site, $"{at + 1}"),
            ["remote.storage.url"] = Files.Archive.Store.Url,
            ["listeners.client.bind"] = $"127.0.0.1:{_ports.Next()}",
            ["peer.bind"] = $"127.0.0.1:{peer}",
            ["metadata.voters"] = string.Join(',', peers.Select((port, each) => $"{each + 1}@127.0.0.1:{port}")),
            ["default.replication.factor"] = $"{brokers}",
            ["offsets.topic.num.partitions"] = "2",
            ["transaction.state.log.num.partitions"] = "2",
            ["group.initial.rebalance.delay.ms"] = "0",
            ["site.name"] = site,
            ["site.standby"] = site == "a" ? "false" : "true",
        })))];

        BrokerOptions Load(Dictionary<string, string> all)
        {
            foreach (string[] setting in settings.Select(each => each.Split('=')))
                all[setting[0]] = setting[1].Replace("#", all["broker.id"]);
            return BrokerOptionsLoader.Load(
                "the test", "{}", [], [.. all.Select(each => $"--{each.Key}={each.Value}")]);
        }
    }
}
