using System.Text;
using Broker.Workflows.Deployment;
using Broker.Workflows.Deployment.Installing;
using Broker.Workflows.Deployment.Preparing;
using Xunit;
using static Broker.Cli.Tests.Deployment.PreparedCluster;

namespace Broker.Cli.Tests.Deployment.Installing;

public sealed class InstallPlanTests : IDisposable
{
    private readonly PreparedCluster _prod = new();

    public InstallPlanTests() => _prod.Apply(Hosts("a", "b", "c"));

    private string Root => $"{_prod.Folder}/root";

    private string Config => $"{Root}/etc/broker/broker.json";

    private string Paths => $"{Root}/etc/systemd/system/broker.service.d/deploy-paths.conf";

    public void Dispose() => _prod.Dispose();

    [Fact]
    public void The_CA_is_installed_first_and_the_stamp_last_and_a_repeat_changes_nothing()
    {
        Assert.Equal(
            ["ca.crt", "admin.password", "broker.json", "broker.pem", "metrics.password", "broker.service",
                "bundle.json"],
            Install());
        Assert.Empty(Install());
    }

    [Fact]
    public void The_package_keeps_its_unit_and_its_unedited_sample_is_replaced()
    {
        Write($"{Root}/usr/bin/broker", []);
        Write($"{Root}/usr/lib/systemd/system/broker.service", []);
        Write(Config, Samples.PackagedConfig);
        Assert.Equal(
            ["ca.crt", "admin.password", "broker.json", "broker.pem", "metrics.password", "bundle.json"], Install("b"));

        // As after a purge and a new installation of the package.
        Write(Config, Samples.PackagedConfig);
        Assert.Equal(["broker.json"], Install("b"));
    }

    [Fact]
    public void An_edit_on_the_host_is_never_undone()
    {
        Install();
        Edit(Config, "{", """{ "log": { "retention": { "ms": -1 } },""");
        File.AppendAllText($"{Root}/etc/systemd/system/broker.service", "# edited\n");
        _prod.Apply(Hosts() with { Renews = true });
        Assert.Equal(["broker.pem", "bundle.json"], Install());

        _prod.Apply(Hosts() with { Settings = new() { ["num.partitions"] = "6" } });
        Assert.Contains("undo this host's changes to log.retention.ms.", Refusal());

        _prod.Apply(Hosts() with { Settings = new() { ["log.retention.ms"] = "-1" } });
        Assert.Equal(["broker.json", "bundle.json"], Install());
        Assert.Equal("6", SettingsJson.Parse(Config, File.ReadAllBytes(Config))["num.partitions"]);
    }

    [Fact]
    public void A_secret_that_changed_on_both_sides_is_refused()
    {
        Install();
        File.WriteAllText($"{Root}/etc/broker/admin.password", "the host's");
        Assert.Empty(Install());

        File.WriteAllText($"{_prod.Path}/a/admin.password", "the bundle's");
        Assert.Contains("admin.password was changed on this host", Refusal());
    }

    [Fact]
    public void Another_broker_or_cluster_is_refused_even_with_the_same_CA()
    {
        Install();
        Assert.Contains("this host is broker 1, and the bundle is for broker 2", Refusal("b"));

        using PreparedCluster other = new();
        other.Apply(Hosts("a", "b", "c"));
        Assert.Contains("is another CA", Refusal($"{other.Path}/a"));

        using PreparedCluster sibling = new();
        foreach (string file in (string[])["ca.crt", "ca.key"])
            Write($"{sibling.Path}/{file}", File.ReadAllBytes($"{_prod.Path}/{file}"));
        sibling.Apply(Hosts("x", "y", "z"));
        Assert.Contains("another cluster with the same CA", Refusal($"{sibling.Path}/x"));

        // As on a host that was set up by hand.
        File.Delete($"{Root}/etc/broker/bundle.json");
        Assert.Contains("whose voters are 1@a:9192", Refusal($"{sibling.Path}/x"));

        sibling.Apply(Hosts("a") with { Replaced = "x" });
        Assert.Contains("whose voters are 1@a:9192", Refusal($"{sibling.Path}/a"));
    }

    [Fact]
    public void A_host_accepts_its_bundle_after_all_other_voters_were_replaced()
    {
        Install();
        _prod.Apply(Hosts("x") with { Replaced = "b" });
        _prod.Apply(Hosts("y") with { Replaced = "c" });

        Assert.Equal(["settings that change: metadata.voters"], new InstallPlan($"{_prod.Path}/a", false, Root).Notes);
    }

    [Fact]
    public void A_host_that_missed_a_whole_change_of_the_CA_accepts_its_bundle()
    {
        Install();
        foreach (AuthorityStep step in Enum.GetValues<AuthorityStep>().Except([AuthorityStep.Undo]))
            _prod.Apply(Hosts() with { AuthorityStep = step });

        Assert.Equal(["ca.crt", "broker.pem", "bundle.json"], Install());
    }

    [Fact]
    public void An_older_bundle_does_not_restore_a_secret()
    {
        foreach (string file in Directory.GetFiles($"{_prod.Path}/a"))
            Write($"{_prod.Folder}/old/{Path.GetFileName(file)}", File.ReadAllBytes(file));
        File.WriteAllText($"{_prod.Path}/a/{Bundle.Password}", "another-long-password\n");
        _prod.Apply(Hosts());
        Install();

        Assert.Contains("older than the installed one", Refusal($"{_prod.Folder}/old"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_older_bundle_does_not_undo_a_setting(bool isEdited)
    {
        foreach (string file in Directory.GetFiles($"{_prod.Path}/a"))
            Write($"{_prod.Folder}/old/{Path.GetFileName(file)}", File.ReadAllBytes(file));
        if (isEdited)
            Edit($"{_prod.Path}/a/broker.json", "{", """{ "log.retention.ms": -1,""");
        _prod.Apply(isEdited ? Hosts() : Hosts() with { Settings = new() { ["log.retention.ms"] = "-1" } });
        Install();
        Assert.Contains("older than the installed one", Refusal($"{_prod.Folder}/old"));

        File.Delete($"{Root}/etc/broker/bundle.json");
        Assert.Equal(["broker.json", "bundle.json"], Install($"{_prod.Folder}/old"));
    }

    [Fact]
    public void Data_is_neither_adopted_nor_left_behind()
    {
        Write($"{Root}/var/lib/broker/data/meta.json", []);
        Assert.Contains("--use-existing-data", Refusal());
        Install(usesExistingData: true);

        _prod.Apply(Hosts() with { Settings = new() { ["data.dir"] = "/srv/my data" } });
        Assert.Contains("move its data first", Refusal());

        Write($"{Root}/srv/my data/meta.json", []);
        Assert.Equal(["broker.json", "deploy-paths.conf", "bundle.json"], Install());
        Assert.Contains("RequiresMountsFor=\"/srv/my data\"", File.ReadAllLines(Paths));
        Assert.Contains("ReadWritePaths=\"/srv/my data\"", File.ReadAllLines(Paths));
    }

    [Fact]
    public void The_unit_starts_without_the_backup_share()
    {
        _prod.Apply(Hosts() with { Settings = new() { ["remote.storage.url"] = "file:///mnt/nas-1/prod" } });
        Install();

        const string Mounts = @"mnt.mount mnt-nas\x2d1.mount mnt-nas\x2d1-prod.mount";
        Assert.Equal(
            ["[Unit]", $"Wants={Mounts}", $"After={Mounts}", "", "[Service]", "ReadWritePaths=\"-/mnt/nas-1/prod\""],
            File.ReadAllLines(Paths));
    }

    [Fact]
    public void The_unit_forgets_a_path_that_the_bundle_no_longer_has()
    {
        _prod.Apply(Hosts() with { Settings = new() { ["remote.storage.url"] = "file:///mnt/share" } });
        Install();
        _prod.Apply(Hosts() with { Settings = new() { ["remote.storage.url"] = "file:///var/lib/broker/store" } });

        Assert.Equal(["broker.json", "deploy-paths.conf", "bundle.json"], Install());
        Assert.False(File.Exists(Paths));
        Assert.Empty(Install());
    }

    [Fact]
    public void An_incomplete_or_nested_bundle_is_refused()
    {
        Assert.Contains("not a directory", Refusal("missing"));
        Assert.Contains("ca.key", Refusal(_prod.Path));
        File.Delete($"{_prod.Path}/b/broker.pem");
        Assert.Contains("has no broker.pem", Refusal("b"));
        Write($"{_prod.Path}/a/a/broker.json", Encoding.UTF8.GetBytes("{}"));
        Assert.Contains("holds another bundle", Refusal());
    }

    private static void Write(string path, byte[]? content)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        if (content is null)
            File.Delete(path);
        else
            File.WriteAllBytes(path, content);
    }

    private string Refusal(string bundle = "a") => Assert.Throws<UsageException>(() => Install(bundle)).Message;

    /// <summary>Returns the names of the files that changed.</summary>
    private string[] Install(string bundle = "a", bool usesExistingData = false)
    {
        InstallPlan plan = new(Path.Combine(_prod.Path, bundle), usesExistingData, Root);
        plan.Changes.ForEach(change => Write(change.Path, change.Content));
        foreach ((string name, byte[] content) in plan.Records)
            Write($"{Root}{InstallPlan.RecordDirectory}/{name}", content);
        return [.. plan.Changes.Select(change => Path.GetFileName(change.Path))];
    }
}
