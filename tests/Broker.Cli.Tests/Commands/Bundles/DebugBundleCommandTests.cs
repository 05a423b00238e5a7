using System.Diagnostics;
using System.IO.Compression;
using System.Text.Json.Nodes;
using Broker.Testing;
using Xunit;

namespace Broker.Cli.Tests.Commands.Bundles;

[Trait("Tier", "Default")]
public sealed class DebugBundleCommandTests(CliFixture cli) : IDisposable
{
    private const string Secret = "hunter2hunter2hunter2";

    private readonly string _folder = Directory.CreateTempSubdirectory("broker-bundle-").FullName;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private string Archive => Path.Combine(_folder, "bundle.zip");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task It_covers_a_secured_cluster_and_lists_what_is_missing_without_a_quorum()
    {
        await using TestCluster cluster = await TestCluster.StartSecureAsync(new() { Brokers = 2 }, Token);
        string password = cluster.Security!.Admin.Password!;
        string profile = Write(
            "admin.properties", "security.protocol=SASL_SSL", "sasl.mechanism=SCRAM-SHA-256", "sasl.username=admin",
            $"sasl.password={password}", $"ssl.ca.location={cluster.Security.Authority.CertificateFile}");
        string[] connection = ["-b", cluster.BootstrapServers, "--profile", profile];

        Dictionary<string, string> files = await CollectAsync(connection);
        Assert.Equal("", files["missing.txt"]);
        Assert.Contains("link from 1 to 2: up", files["health.txt"]);
        Assert.Contains("version: ", files["brokers/1/version.txt"]);
        Assert.Contains("broker.ready{broker=\"2\"} 1", files["brokers/2/metrics.txt"]);
        Assert.DoesNotContain("broker.ready{broker=\"1\"}", files["brokers/2/metrics.txt"]);
        Assert.Contains("broker.id=2", files["brokers/2/config.properties"]);
        Assert.DoesNotContain(password, string.Concat(files.Values));

        await cluster[2].KillAsync();
        files = await CollectAsync(connection);
        Assert.Contains("broker 2: ", files["missing.txt"]);
        Assert.Contains("healthy: False", files["health.txt"]);
        Assert.Contains("brokers/1/metrics.txt", files.Keys);
    }

    [Fact]
    public async Task A_directory_that_takes_no_file_is_reported_with_the_remedy()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Only /proc refuses files to root too.");
        CliResult result =
            await cli.RunAsync("debug", "bundle", "--offline", "--data-dir", _folder, "-o", "/proc/b.zip");

        Assert.Equal(1, result.Code);
        Assert.Matches("^broker: cannot create /proc/b.zip: .*--output with a file in a writable", result.Error);
    }

    [Fact]
    public async Task Crashes_of_the_process_are_collected_and_leave_the_cluster_healthy()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await cluster[1].StopAsync();
        string config = Write(
            "server.properties",
            [.. cluster[1].Options.Given.Select(each => $"{each.Key}={each.Value}"), $"peer.secret={Secret}"]);

        await ServeAndKillAsync(config, async broker =>
        {
            await broker.StandardInput.WriteLineAsync($"planted {Secret}");
            Assert.NotEqual(0, await CliFixture.WaitForExitAsync(broker));
        });
        await ServeAndKillAsync(config, _ => Task.CompletedTask);
        await ServeAndKillAsync(config, async _ =>
        {
            CliResult health = await cli.RunAsync("cluster", "health", "--watch", "-b", cluster.BootstrapServers);
            Assert.Contains("recent_crash", health.Success());
            AssertReports(await CollectAsync("-b", cluster.BootstrapServers));
        });

        var local = await CollectAsync("--offline", "--config", config, "--set", "num.partitions=many");
        AssertReports(local);
        Assert.Contains("# error: num.partitions", local["local/config.properties"]);

        static void AssertReports(Dictionary<string, string> files)
        {
            string fatal = Assert.Single(files, file => file.Key.Contains("-fatal")).Value;
            Assert.Matches(@"planted \[hidden\]\s+at StartupHook", fatal);
            Assert.Single(files, file => file.Key.Contains("-killed"));
            Assert.DoesNotContain(Secret, string.Concat(files.Values));
        }
    }

    [Fact]
    public async Task It_overwrites_no_file_and_writes_no_empty_archive()
    {
        string existing = Write("existing.zip", "kept");

        CliResult taken = await cli.RunAsync("debug", "bundle", "-o", existing);
        CliResult empty = await cli.RunAsync("debug", "bundle", "-o", Archive, "--offline", "--data-dir", _folder);

        Assert.Equal((2, 1), (taken.Code, empty.Code));
        Assert.Equal(["kept"], File.ReadAllLines(Assert.Single(Directory.GetFiles(_folder))));
    }

    private string Write(string name, params string[] lines)
    {
        File.WriteAllLines(Path.Combine(_folder, name), lines);
        return Path.Combine(_folder, name);
    }

    private async Task<Dictionary<string, string>> CollectAsync(params string[] arguments)
    {
        File.Delete(Archive);
        (await cli.RunAsync(["debug", "bundle", "-o", Archive, .. arguments])).Success();
        using ZipArchive archive = ZipFile.OpenRead(Archive);
        return archive.Entries.ToDictionary(each => each.FullName, each => new StreamReader(each.Open()).ReadToEnd());
    }

    private async Task ServeAndKillAsync(string config, Func<Process, Task> whenReady)
    {
        string program = Path.Combine(AppContext.BaseDirectory, "broker");
        JsonNode runtime = JsonNode.Parse(File.ReadAllText($"{program}.runtimeconfig.json"))!;
        runtime["runtimeOptions"]!["configProperties"]!["System.StartupHookProvider.IsSupported"] = true;
        string hooked = Write("hooked.runtimeconfig.json", runtime.ToString());
        using Process broker = Process.Start(
            new ProcessStartInfo("dotnet", ["exec", "--runtimeconfig", hooked, $"{program}.dll", "serve"])
            {
                ArgumentList = { "--config", config },
                WorkingDirectory = _folder,
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
                Environment = { ["DOTNET_STARTUP_HOOKS"] = typeof(StartupHook).Assembly.Location },
            })!;
        var ready = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        ITestOutputHelper output = TestContext.Current.TestOutputHelper!;
        try
        {
            broker.OutputDataReceived += OnLine;
            broker.ErrorDataReceived += OnLine;
            broker.BeginOutputReadLine();
            broker.BeginErrorReadLine();
            await ready.Task.WaitAsync(TimeSpan.FromSeconds(60), Token);
            await whenReady(broker);
        }
        finally
        {
            broker.Kill();
            await broker.WaitForExitAsync(CancellationToken.None);
        }

        void OnLine(object sender, DataReceivedEventArgs line)
        {
            output.WriteLine(line.Data ?? "");
            if (line.Data?.Contains("is ready with") == true)
                ready.TrySetResult();
        }
    }
}
