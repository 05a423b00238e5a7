using System.CommandLine;
using Broker.Cli.Input;

namespace Broker.Cli.Commands.Records;

/// <summary>The option of commands that can print records as JSON.</summary>
internal sealed class DecodeOptions
{
    public Option<bool> Decode { get; } = new("--decode")
    {
        Description = "Print keys and values as JSON, using their schemas in the registry",
    };

    /// <summary>Null if the option is not given.</summary>
    public async Task<RecordConverter?> OpenAsync(
        ParseResult parsed, RegistryConnection registry, string topic, CancellationToken token) =>
        parsed.GetValue(Decode) ? await RecordConverter.OpenAsync(registry, topic, token) : null;
}
