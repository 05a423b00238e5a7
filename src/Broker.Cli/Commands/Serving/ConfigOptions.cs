using System.Collections;
using System.CommandLine;
using Broker.Protocol.Input;
using Broker.Server.Configuration;

namespace Broker.Cli.Commands.Serving;

/// <summary>The options from which a command loads a broker's configuration.</summary>
internal sealed class ConfigOptions
{
    private readonly Option<FileInfo> _config = new("--config")
    {
        Description = "A JSON file or a Kafka server.properties; optional with BROKER__* or KAFKA_* variables",
    };

    private readonly Option<string[]> _set = new("--set", "--override")
    {
        Description = "KEY=VALUE that overrides the file and the environment; may be repeated",
    };

    /// <summary>Whether environment variables configure a broker.</summary>
    public static bool IsInEnvironment => BrokerOptionsLoader.HasSettings(Variables());

    /// <summary>Whether the command line names a file or a setting.</summary>
    public bool IsGiven(ParseResult parsed) => parsed.GetValue(_config) is not null || parsed.GetValue(_set) is [_, ..];

    /// <summary>Null without <c>--config</c>.</summary>
    public string? PathOf(ParseResult parsed) => parsed.GetValue(_config)?.FullName;

    public void AddTo(Command command)
    {
        command.Options.Add(_config);
        command.Options.Add(_set);
    }

    public BrokerOptions Load(ParseResult parsed, out IReadOnlyList<string> warnings)
    {
        FileInfo? file = parsed.GetValue(_config);
        string[] overrides = parsed.GetValue(_set) ?? [];
        if (!IsGiven(parsed) && !IsInEnvironment)
        {
            throw new UsageException("No configuration. Pass --config FILE or set BROKER__KEY environment variables "
                + "(see docs/operate/configuration.md). For a local cluster, run 'broker dev'.");
        }

        BrokerOptions options = BrokerOptionsLoader.Load(
            file?.Name ?? "",
            file is null ? "{}" : SmallFile.ReadText(file.FullName),
            Variables(),
            [.. overrides.Select(setting => "--" + setting)],
            SmallFile.ReadBytes,
            out warnings);
        CheckDataDirectory(options.DataDirectory);
        return options;
    }

    /// <summary>Null if neither the options nor the environment configure a broker.</summary>
    public ConfigSummary? Summarize(ParseResult parsed)
    {
        FileInfo? file = parsed.GetValue(_config);
        string[] overrides = [.. (parsed.GetValue(_set) ?? []).Select(setting => "--" + setting)];
        return !IsGiven(parsed) && !IsInEnvironment
            ? null
            : BrokerOptionsLoader.Summarize(
                file?.Name ?? "", file is null ? "{}" : SmallFile.ReadText(file.FullName), Variables(), overrides,
                SmallFile.ReadBytes);
    }

    private static Dictionary<string, string> Variables() =>
        Environment.GetEnvironmentVariables().Cast<DictionaryEntry>()
            .ToDictionary(variable => (string)variable.Key, variable => variable.Value as string ?? "");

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
