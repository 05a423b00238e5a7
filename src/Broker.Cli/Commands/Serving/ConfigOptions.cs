using System.Collections;
using System.CommandLine;
using System.Text;
using System.Text.Unicode;
using Broker.Server.Configuration;

namespace Broker.Cli.Commands.Serving;

/// <summary>The options from which a command loads a broker's configuration.</summary>
internal sealed class ConfigOptions
{
    private readonly Option<FileInfo> _config = new("--config")
    {
        Description = "A JSON file or a Kafka server.properties; optional if BROKER__KEY variables set everything",
    };

    private readonly Option<string[]> _set = new("--set", "--override")
    {
        Description = "KEY=VALUE that overrides the file and the environment; may be repeated",
    };

    public void AddTo(Command command)
    {
        command.Options.Add(_config);
        command.Options.Add(_set);
    }

    public BrokerOptions Load(ParseResult parsed, out IReadOnlyList<string> warnings)
    {
        FileInfo? file = parsed.GetValue(_config);
        string[] overrides = parsed.GetValue(_set) ?? [];
        Dictionary<string, string> environment = Environment.GetEnvironmentVariables().Cast<DictionaryEntry>()
            .ToDictionary(variable => (string)variable.Key, variable => variable.Value as string ?? "");
        if (file is null && overrides.Length == 0
            && !environment.Keys.Any(name => name.StartsWith("BROKER__", StringComparison.Ordinal)))
        {
            throw new UsageException("No configuration. Pass --config FILE or set BROKER__KEY environment variables "
                + "(see docs/configuration.md). For a local cluster, run 'broker dev'.");
        }

        BrokerOptions options = BrokerOptionsLoader.Load(
            file?.Name ?? "",
            file is null ? "{}" : Read(file.FullName),
            environment,
            [.. overrides.Select(setting => "--" + setting)],
            out warnings);
        CheckDataDirectory(options.DataDirectory);
        return options;
    }

    // Java writes properties in Latin-1. A byte order mark overrides either encoding.
    private static string Read(string path)
    {
        if (Directory.Exists(path))
            throw new IOException($"{path} is a directory; --config needs a file.");
        byte[] bytes = File.ReadAllBytes(path);
        Encoding encoding = Utf8.IsValid(bytes) ? Encoding.UTF8 : Encoding.Latin1;
        using var reader = new StreamReader(new MemoryStream(bytes), encoding);
        return reader.ReadToEnd();
    }

    private static void CheckDataDirectory(string path)
    {
        if (File.Exists(path))
            throw new ConfigurationException([$"data.dir: {path} is a file; expected: a directory."]);
        if (File.Exists(Path.Combine(path, "meta.properties")) && !File.Exists(Path.Combine(path, "meta.json")))
        {
            throw new ConfigurationException(
            [
                $"data.dir: {path} holds Apache Kafka's data, which this broker cannot read. "
                + "Set log.dirs or data.dir to an empty directory.",
            ]);
        }
    }
}
