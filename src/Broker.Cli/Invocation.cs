using System.CommandLine;
using System.CommandLine.Invocation;
using System.Net;
using Broker.Cli.Commands;
using Broker.Cli.Commands.Chaos;
using Broker.Cli.Commands.Migration;
using Broker.Cli.Help;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.SchemaRegistry;
using Broker.Protocol.Input;
using Broker.Schemas;
using Broker.Server;
using Broker.Server.Configuration;
using Broker.Server.Network;
using Broker.Tiering.Backups;
using Broker.Workflows.Deployment.Restarting;

namespace Broker.Cli;

/// <summary>
/// Runs a command and turns what goes wrong into one line that says what, and an exit code: 1 for a failure, 2 for a
/// command line that makes no sense.
/// </summary>
internal static class Invocation
{
    private const int Failed = 1;
    private const int Misused = 2;
    private const int Interrupted = 130;

    public static async Task<int> RunAsync(RootCommand root, string[] args)
    {
        using var console = new Utf8Console();

        ParseResult parsed = CommandLine.Parse(root, args);

        // Help and chaos reports have their own layout, and show no text of other users.
        InvocationConfiguration configuration = new()
        {
            EnableDefaultExceptionHandler = false,

            // A move may hold a message that its source would drop.
            ProcessTerminationTimeout = ChaosCommand.Includes(parsed) ? null
                : parsed.CommandResult.Command is MigrateMessagesCommand ? Timeout.InfiniteTimeSpan
                : RollingRestart.StopLimit,
            Output = Console.Out,
            Error = Console.Error,
        };
        if (!ChaosCommand.Includes(parsed))
            LineWriter.Install();
        try
        {
            bool runs = parsed.Errors.Count == 0 && parsed.Action == parsed.CommandResult.Command.Action;
            if ((runs || parsed.Action is ParseErrorAction) && KafkaSpellings.HintFor(parsed) is { } hint)
                throw new UsageException(hint);
            if (runs)
                CommandLineChecks.Validate(parsed, args);
            int code = await parsed.InvokeAsync(configuration);
            return parsed.Errors.Count > 0 ? Misused : code;
        }
        catch (OperationCanceledException)
        {
            return Interrupted;
        }
        catch (Exception e) when (ChaosCommand.Includes(parsed) && ChaosCommand.CouldNotRun(e))
        {
            return Report(e, Misused);
        }
        catch (Exception e) when (e is SchemaRegistryException or SchemaException)
        {
            Report(e, Failed);
            if (e is SchemaRegistryException { StatusCode: HttpStatusCode.Unauthorized })
                Console.Error.WriteLine("Set basic.auth.user.info=USER:PASSWORD in the profile.");
            return Failed;
        }
        catch (Exception e) when (
            e is UsageException or FormatException or ArgumentException or ConfigurationException or InputException)
        {
            return Report(e, Misused);
        }
        catch (Exception e) when (
            e is RequestException or UnreachableException or IOException or UnauthorizedAccessException
                or ListenerException
                or RefusedByClusterException)
        {
            return Report(e, Failed);
        }
    }

    private static int Report(Exception e, int code)
    {
        IReadOnlyList<string> lines = e switch
        {
            UsageException usage => usage.Lines,
            ConfigurationException invalid => invalid.Errors,
            BackupException => e.Message.Split('\n'),
            RequestException { Cause.NeedsForce: true } refused => [CommonOptions.SuggestForce(refused.Summary)],
            _ => [e.Message],
        };
        foreach ((int index, string line) in lines.Index())
            Console.Error.WriteLine(index == 0 ? $"broker: {line}" : line);
        return code;
    }
}
