using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Broker.Cli.Commands.Serving;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Server.Configuration;

namespace Broker.Cli.Commands.Bundles;

/// <summary><c>broker debug bundle</c>: succeeds if it collects anything, and lists what is missing.</summary>
internal sealed class DebugBundleCommand : ResultCommand
{
    private readonly ConfigOptions _config = new();

    private readonly Option<string> _output = new("--output", "-o")
    {
        Description = "The ZIP file to create; by default, broker-debug-TIME.zip",
    };

    private readonly Option<string> _dataDirectory = new("--data-dir")
    {
        Description = "Also collect the crash reports in this data directory; by default, in the one of --config",
    };

    private readonly Option<bool> _offline = new("--offline")
    {
        Description = "Contact no broker; read only --config and --data-dir",
    };

    public DebugBundleCommand()
        : base("bundle", "Collect versions, health, configs without secrets, metrics and crash reports in one archive")
    {
        Options.Add(_output);
        Options.Add(_dataDirectory);
        _config.AddTo(this);
        Options.Add(_offline);
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        string path = OutputOf(parsed);
        ConfigSummary? config = _config.Summarize(parsed);
        string? directory = parsed.GetValue(_dataDirectory);
        if (directory is not null && !Directory.Exists(directory))
            throw new UsageException($"--data-dir: {directory} is not a directory; pass the broker's data.dir.");
        if (parsed.GetValue(_offline) && config is null && directory is null)
            throw new UsageException("--offline needs --config FILE or --data-dir DIRECTORY.");

        var bundle = new DebugBundle(config?.Secrets ?? SecretFilter.Default);
        if (config is not null)
            bundle.Add("local/config.properties", config.Text);
        if ((directory ?? config?.DataDirectory) is { } root)
            await new DirectoryCollector(bundle, root).CollectAsync(token);
        if (parsed.GetValue(_offline))
            bundle.AddMissing("the cluster", "--offline was given");
        else
            await new ClusterCollector(bundle, client).CollectAsync(token);

        foreach (string missing in bundle.Missing)
            Console.Error.WriteLine($"missing: {missing}");
        if (bundle.IsEmpty)
            throw new IOException("Nothing was collected. On a broker's host, pass --config or --data-dir.");

        bundle.Save(path);
        parsed.GetFormat().ProgressWriter().WriteLine(
            $"Wrote {path}. It names hosts, users, topics and groups: review it before you share it.");
        return new(new JsonObject { ["path"] = path, ["missing"] = bundle.Missing.ToJson() });
    }

    private string OutputOf(ParseResult parsed)
    {
        string path = Path.GetFullPath(parsed.GetValue(_output)
            ?? $"broker-debug-{DateTime.UtcNow.ToString("yyyyMMdd-HHmmss", CultureInfo.InvariantCulture)}.zip");
        if (Path.Exists(path))
            throw new UsageException($"{path} already exists; pass a new file name with --output.");
        if (!Directory.Exists(Path.GetDirectoryName(path)))
            throw new UsageException($"--output: the directory of {path} does not exist; create it first.");

        // Collecting can take minutes, so a directory that takes no file is reported first.
        try
        {
            File.Open(path, FileMode.CreateNew).Dispose();
            File.Delete(path);
            return path;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new IOException(
                $"cannot create {path}: {failure.Message.TrimEnd('.')}. Pass --output with a file in a writable "
                + "directory, such as /var/lib/broker in the container image.",
                failure);
        }
    }
}
