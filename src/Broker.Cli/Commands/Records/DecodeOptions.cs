using System.CommandLine;
using Broker.Cli.Input;

namespace Broker.Cli.Commands.Records;

/// <summary>The options of commands that can print records as JSON.</summary>
internal sealed class DecodeOptions
{
    public Option<bool> Decode { get; } = new("--decode")
    {
        Description = "Print keys and values as JSON, using their schemas in the registry",
    };

    public Option<bool> LegacyBytes { get; } = new("--legacy-avro-bytes")
    {
        Description = "Decode as 1.0.0 did: Avro bytes are a string, except for a decimal of up to 38 digits",
    };

    /// <summary>Null if neither option is given.</summary>
    public async Task<RecordConverter?> OpenAsync(
        ParseResult parsed, RegistryConnection registry, string topic, CancellationToken token) =>
        parsed.GetValue(Decode) || parsed.GetValue(LegacyBytes)
            ? await RecordConverter.OpenAsync(registry, topic, parsed.GetValue(LegacyBytes), token)
            : null;
}
