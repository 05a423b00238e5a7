using Broker.Server.Configuration;
using Broker.Server.Health;
using Broker.Server.Monitoring;
using Broker.Server.Tests.Node;
using Broker.Storage;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Server.Tests.Monitoring;

public sealed class CrashReportsTests : IDisposable
{
    private const string Secret = "0123456789abcdefgh";
    private const string Config = """{"broker.id": 1, "listeners.c.bind": "a:9092", "metadata.voters": "2@b:9192"}""";

    private readonly string _root = Directory.CreateTempSubdirectory("broker-crashes-").FullName;
    private readonly PosixFileSystem _files = new();
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public void A_requested_stop_leaves_no_report()
    {
        Start().End(null);

        Assert.Empty(Start().All);
    }

    [Theory]
    [InlineData("first", "SIGSEGV")]
    [InlineData("second", "host has restarted")]
    public void The_next_start_reports_a_kill_as_a_warning_that_expires(string boot, string cause)
    {
        Start();
        Start(boot).End(null);
        CrashReports reports = Start(boot);
        var health = new HealthConditions();
        reports.Register(health);

        Assert.Contains(cause, Assert.Single(reports.All).Value);
        Assert.True(health.Current() is [{ Kind: "recent_crash", Severity: Severity.Note }]);
        _time.Advance(TimeSpan.FromHours(24));
        Assert.Empty(health.Current());
    }

    [Fact]
    public void A_crash_loop_keeps_the_latest_reports_without_secrets()
    {
        for (int i = 0; i < 25; i++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            Start().End(new InvalidOperationException($"crash {i} {Secret} {new string('ü', 50_000)}"));
        }

        string[] kept = [.. Directory.GetFiles(Path.Combine(_root, "crashes")).Order(StringComparer.Ordinal)];
        Assert.Equal(CrashReports.MaxPerKind, kept.Length);
        Assert.All(kept, path => Assert.Equal(CrashReports.MaxBytes, new FileInfo(path).Length));
        Assert.Contains("crash 24 [hidden]", File.ReadAllText(kept[^1]));
    }

    [Fact]
    public void A_full_disk_does_not_prevent_the_start_or_the_warning()
    {
        Start();
        var full = new FaultyFiles(_files);
        full.Throw(DiskOperationKind.Write, "", () => new StorageFullException("full"));

        Assert.Single(Start(files: full).All);
    }

    public void Dispose()
    {
        _files.Dispose();
        Directory.Delete(_root, recursive: true);
    }

    private CrashReports Start(string boot = "first", IFileSystem? files = null)
    {
        var options = BrokerOptionsLoader.Load("test", Config, [], [$"--data.dir={_root}", $"--peer.secret={Secret}"]);
        var reports = new CrashReports(files ?? _files, options, _time, NullLogger.Instance);
        reports.Begin(boot);
        return reports;
    }
}
