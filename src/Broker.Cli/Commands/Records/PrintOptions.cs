using System.CommandLine;
using Broker.Cli.Input;

namespace Broker.Cli.Commands.Records;

/// <summary>The options of the commands that print records.</summary>
internal sealed class PrintOptions
{
    private readonly Option<ConsumeFormat> _format = new("--format") { Description = "How to print each record" };
    private readonly Option<string> _separator = new("--key-separator", "-k")
    {
        Description = "Text between key and value with --format keyvalue",
        DefaultValueFactory = _ => @"\t",
    };

    private readonly Option<bool> _decode = new("--decode")
    {
        Description = "Print keys and values as JSON, using their schemas in the registry",
    };

    public Option<string?> Registry { get; } = RegistryConnection.Option();

    public Option[] All => [_format, _separator, _decode, Registry];

    public async Task<RecordPrinter> OpenAsync(
        ParseResult parsed, RegistryConnection registry, string topic, CancellationToken token)
    {
        RecordConverter? decoder =
            parsed.GetValue(_decode) ? await RecordConverter.OpenAsync(registry, topic, token) : null;
        return new(parsed.GetValue(_format), parsed.GetRequiredValue(_separator), decoder, token);
    }
}
