using System.CommandLine;
using Broker.Chaos.Clusters;
using Broker.Chaos.Commands;
using Broker.Chaos.Harness.Commands;
using Broker.Client;

const int couldNotRun = 2;
const int interrupted = 130;

try
{
    ParseResult parsed = new RunCommand().Parse(args);
    int code = await parsed.InvokeAsync(new InvocationConfiguration
    {
        EnableDefaultExceptionHandler = false,

        // An interrupted soak needs more than the default two seconds to write its samples and remove its cgroups.
        ProcessTerminationTimeout = TimeSpan.FromSeconds(parsed.CommandResult.Command is SoakCommand ? 30 : 2),
    });
    return parsed.Errors.Count > 0 ? couldNotRun : code;
}
catch (OperationCanceledException)
{
    return interrupted;
}
catch (Exception failure) when (failure is ClusterException or UnreachableException or IOException
                                      or InvalidDataException or UnauthorizedAccessException)
{
    await Console.Error.WriteLineAsync($"chaos: {failure.Message}");
    return couldNotRun;
}
