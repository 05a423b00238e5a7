using System.CommandLine;
using Broker.Cli.Commands.Serving;

namespace Broker.Cli.Commands.Backups;

/// <summary>The options by which a command finds a store and a backup point in it.</summary>
internal sealed class BucketOptions
{
    private readonly Option<long?> _point = new("--point")
    {
        Description = "The number of a backup point; default: the latest",
    };

    public ConfigOptions Config { get; } = new();

    public Option<string> From { get; } = new("--from")
    {
        Description = "The URL of the backups, if it is not remote.storage.url",
    };

    public void AddTo(Command command)
    {
        Config.AddTo(command);
        command.Options.AddAll(From, _point, CommonOptions.Format());
    }

    /// <summary>Null for the latest.</summary>
    public long? PointOf(ParseResult parsed) => parsed.GetValue(_point) is < 1 and long invalid
        ? throw new UsageException($"--point {invalid}: expected a number from 'broker backup list'")
        : parsed.GetValue(_point);
}
