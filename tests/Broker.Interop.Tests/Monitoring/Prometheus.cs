using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Broker.Interop.Tests.Cluster;
using Xunit;

namespace Broker.Interop.Tests.Monitoring;

/// <summary>A Prometheus server with the shipped configuration and rules. Only targets and durations differ.</summary>
internal sealed class Prometheus : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    private readonly DirectoryInfo _folder;
    private readonly HttpClient _api;
    private readonly Process _process;

    public Prometheus(IEnumerable<string> targets)
        : this(Shipped(""), text => Regex.Replace(text, "targets: .*", $"targets: {JsonSerializer.Serialize(targets)}"))
    {
    }

    private Prometheus(string source, Func<string, string> edit)
    {
        string program = Program("prometheus");
        _folder = Directory.CreateTempSubdirectory("prometheus-");
        foreach (string file in Directory.GetFiles(source))
            File.Copy(file, Path.Combine(_folder.FullName, Path.GetFileName(file)));
        Edit("alerts.yml", text =>
            Regex.Replace(text, @"for: \w+", "for: 1s").Replace("stalled_seconds) > 600", "stalled_seconds) > 6"));
        Edit("prometheus.yml", text => edit(text.Replace("15s", "1s")));
        string address = $"127.0.0.1:{FreePorts.Take(1)[0]}";
        _api = new HttpClient { BaseAddress = new Uri($"http://{address}/api/v1/") };
        _process = Process.Start(program, [
            $"--config.file={_folder}/prometheus.yml", $"--storage.tsdb.path={_folder}/data",
            $"--web.listen-address={address}", "--log.level=error"]);
    }

    /// <summary>Uses the files in a folder, after an edit of its prometheus.yml.</summary>
    public static Prometheus Of(string folder, Func<string, string> edit) => new(folder, edit);

    /// <summary>The path of prometheus or promtool. Skips the test if it is missing.</summary>
    public static string Program(string name)
    {
        string? path = Requires.InRepository($".build/prometheus/usr/bin/{name}") ?? Requires.Find(name);
        Requires.That(path is not null, $"{name} on the PATH, or apt for scripts/test to download it");
        return path;
    }

    public static string Shipped(string file) => Path.Combine(Tree.Root, "cluster-configs", "monitoring", file);

    public async Task<JsonNode> GetAsync(string path) => JsonNode.Parse(await _api.GetStringAsync(path))!["data"]!;

    /// <summary>Waits until a query returns at least one series.</summary>
    public Task UntilAsync(string query) => Deadline.UntilAsync($"a result of {query}", Limit, async () =>
    {
        Assert.False(_process.HasExited, "Prometheus exited.");
        try
        {
            return (await GetAsync($"query?query={Uri.EscapeDataString(query)}"))["result"]!.AsArray().Count > 0;
        }
        catch (HttpRequestException starting) when ((int?)starting.StatusCode is null or 503)
        {
            return false;
        }
    });

    public Task UntilFiringAsync(string alert) => UntilAsync($"ALERTS{{alertname='{alert}', alertstate='firing'}}");

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
        _api.Dispose();
        _folder.Delete(recursive: true);
    }

    private void Edit(string file, Func<string, string> edit) =>
        File.WriteAllText($"{_folder}/{file}", edit(File.ReadAllText($"{_folder}/{file}")));
}
