using System.Text;
using System.Text.RegularExpressions;
using Broker.Client;
using Broker.Interop.Tests.Cluster;
using Broker.Protocol;
using Xunit;
using static Broker.Interop.Tests.StoredData.StoredCluster;

namespace Broker.Interop.Tests.StoredData;

/// <summary>This version opens and restores what each release stored, from the archives in Releases.</summary>
public sealed class StoredDataTests
{
    public static TheoryData<string> Releases => [.. Recorder.Requested is { } only ? [only] : Recording.Releases];

    public static TheoryData<string> ReleasesWithBackups =>
        [.. Recording.Releases.Where(release => !release.StartsWith("0.", StringComparison.Ordinal))];

    [Fact]
    public void Every_release_in_the_changelog_is_recorded() => Assert.Equal(
        Regex.Matches(File.ReadAllText(Path.Combine(Tree.Root, "CHANGELOG.md")), @"(?m)^\| `(\S+)` \| [0-9a-f]{7,} \|")
            .Select(row => row.Groups[1].Value).Order(StringComparer.Ordinal),
        Recording.Releases.Order(StringComparer.Ordinal));

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task The_data_directories_open_whole(string release)
    {
        if (release == Recorder.Requested)
            await Recorder.RecordAsync(release);
        using Recording recording = await Recording.UnpackAsync(release);
        Ending ending = recording.Ending;

        // Of these two, only the old leader has a log that can win the election.
        await using StoredCluster cluster = await OpenAsync(recording, first: [ending.Leader, ending.Follower]);

        Assert.True(await HasTailAsync(cluster));
        Assert.Equal(Math.Max(recording.Level, 13), (await cluster.Client.Features.DescribeAsync(Token)).Level);
        await cluster.AssertContentsAsync();
        await cluster.Processes.RunAsync("cluster", "finalize");
        await cluster.AssertContentsAsync();
        if (cluster.Has(PolicyLevel))
            await new QueueWorkload(cluster).ApplySavedPlanAsync();
        await ContinueAsync(cluster);
        await cluster.AssertIntactAsync();
    }

    [Fact]
    public async Task An_uncommitted_metadata_tail_is_dropped_if_the_other_voters_start_first()
    {
        using Recording recording = await Recording.UnpackAsync("1.4.0");

        await using StoredCluster cluster =
            await OpenAsync(recording, first: [.. Enumerable.Range(1, 3).Except([recording.Ending.Leader])]);

        Assert.False(await HasTailAsync(cluster));
        await cluster.AssertContentsAsync();
        await cluster.AssertIntactAsync();
        Assert.DoesNotContain(cluster.Processes.Brokers, each => MetadataTail.IsIn(cluster.Processes.DataOf(each.Id)));
    }

    [Theory]
    [MemberData(nameof(ReleasesWithBackups))]
    public async Task The_backup_restores_whole(string release)
    {
        using Recording recording = await Recording.UnpackAsync(release);
        await using StoredCluster cluster = await CreateAsync(recording, brokers: 1);
        string[] point =
            ["--config", $"{cluster.Processes.DataOf(1)}.json", "--point", $"{recording.Ending.BackupPoint}"];

        await recording.RunAsync(Tree.Executable, ["backup", "verify", .. point]);
        await recording.RunAsync(Tree.Executable, ["restore", "--yes", "--force", .. point]);
        await cluster.StartAsync([1]);

        await cluster.AssertContentsAsync();
        await ContinueAsync(cluster);
        await cluster.AssertIntactAsync();
    }

    [Fact]
    public async Task A_deployment_directory_is_renewed_with_its_authority_password_and_settings()
    {
        using Recording recording = await Recording.UnpackAsync("1.4.0");
        string[] kept = [.. ReadAll("ca.key", "admin.password", "one/broker.json", "three/broker.json")];
        string certificate = ReadAll("one/broker.pem").Single();

        await recording.RunAsync(Tree.Executable, "deploy", "prepare", Recorder.Deployment, "--renew");

        // The only new setting is the scraper's password.
        const string Added = ",\n  \"metrics.password.file\": \"/etc/broker/metrics.password\"\n}";
        Assert.Equal(
            kept.Select(text => text.Replace("\n}", Added, StringComparison.Ordinal)),
            ReadAll("ca.key", "admin.password", "one/broker.json", "three/broker.json"));
        Assert.NotEqual(certificate, ReadAll("one/broker.pem").Single());

        IEnumerable<string> ReadAll(params string[] files) =>
            files.Select(file => File.ReadAllText(recording.PathOf($"{Recorder.Deployment}/{file}")));
    }

    /// <summary>Starts two brokers, which elect a metadata leader, and then the third.</summary>
    private static async Task<StoredCluster> OpenAsync(Recording recording, int[] first)
    {
        int[] all = [1, 2, 3];
        Assert.Equal([recording.Ending.Leader], all.Where(id => MetadataTail.IsIn(recording.DataOf(id))));
        StoredCluster cluster = await CreateOnDataAsync(recording);
        try
        {
            await cluster.StartAsync(first);
            await cluster.Client.Quorum.DescribeAsync(Token);
            await cluster.StartAsync(all.Except(first));
            await cluster.Processes.RunAsync("cluster", "health", "--watch");
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    private static async Task<bool> HasTailAsync(StoredCluster cluster) =>
        (await cluster.Client.Admin.ListTopicsAsync(Token)).Any(topic => topic.Name == MetadataTail.Topic);

    /// <summary>Uses the state that no listing shows.</summary>
    private static async Task ContinueAsync(StoredCluster cluster)
    {
        await using var producer =
            cluster.Client.CreateProducer<string, string>(new() { TransactionalId = Workload.TransactionalId });
        await using (var transaction = await producer.BeginTransactionAsync(Token))
        {
            await producer.SendAsync(Workload.Ledger, null, "new", Token);
            await transaction.CommitAsync(Token);
        }

        List<ConsumedRecord<byte[], byte[]>> ledger = [];
        await UntilAsync("the open transaction to be aborted", async () =>
            (ledger = await new Inventory(cluster).ReadRecordsAsync(new(Workload.Ledger, 0))).Count > 1);
        Assert.Equal(["committed", "new"], ledger.Select(record => Encoding.UTF8.GetString(record.Value!)));
        await new QueueWorkload(cluster).FinishAsync();
        if (cluster.Has(StoreLevel))
        {
            await using var plain = cluster.Client.CreateProducer<string, string>();
            var refused = await Assert.ThrowsAsync<RequestException>(
                () => plain.SendAsync(Workload.Validated, null, "no schema", Token));
            Assert.Equal(ErrorCode.InvalidRecord, refused.Code);
        }

        if (cluster.Has(AccessLevel))
        {
            await using BrokerClient alice = await BrokerClient.ConnectAsync(
                ClientOptions.For(await cluster.EnableLoginsAsync()) with
                {
                    Sasl = new() { Username = "alice", Password = Workload.Password },
                },
                Token);
            Assert.Equal(["alice.altered"], (await alice.Admin.ListTopicsAsync(Token)).Select(topic => topic.Name));
        }
    }
}
