using System.CommandLine;

namespace Broker.Cli.Commands.Perf;

/// <summary>Limits the clients of one process, each of which takes threads, buffers and connections.</summary>
internal static class ClientCount
{
    public const int Max = 1000;

    public static int Read(ParseResult parsed, Option<int?> option) => parsed.GetValue(option) is < 1 or > Max
        ? throw new UsageException($"{option.Name} {parsed.GetValue(option)}: use 1 to {Max}")
        : parsed.GetValue(option) ?? 1;
}
