using System.ComponentModel;
using System.Diagnostics;
using Broker.Client;
using Broker.Model;
using Broker.Workflows.Deployment.Restarting;

namespace Broker.Cli.Commands.Deploy;

/// <summary>The operator's command for one host. It runs without a shell, on the operator's terminal.</summary>
internal sealed class HostCommand : IHostCommand
{
    private const string Host = "{host}";
    private const string Id = "{id}";

    /// <summary>A process that the command leaves behind may keep the pipe open.</summary>
    private static readonly TimeSpan OutputTimeout = TimeSpan.FromSeconds(1);

    private readonly string[] _words;

    public HostCommand(string[] words) => _words = words.Length > 0 && (Has(words, Host) || Has(words, Id))
        ? words
        : throw new UsageException(
            $"give a command with {Host} or {Id} after --, as in: -- ssh {Host} sudo systemctl restart broker");

    /// <summary>Whether the command's standard output is copied to standard error.</summary>
    public bool RedirectsOutput { get; init; }

    public string[] For(BrokerDescription broker)
    {
        // The name comes from the cluster, and programs such as ssh pass their arguments to a shell.
        string host = broker.Address.Host;
        return Has(_words, Host) && !Shell.IsPlainHost(host)
            ? throw new UsageException($"broker {broker.Id} advertises '{host}', which is not a plain host name. "
                + $"Correct its listener, or use {Id} in the command.")
            : [.. _words.Select(word => word.Replace(Id, $"{broker.Id}", StringComparison.Ordinal)
                .Replace(Host, host, StringComparison.Ordinal))];
    }

    public async Task<int> RunAsync(BrokerDescription broker, CancellationToken token)
    {
        string[] words = For(broker);
        try
        {
            using Process process = Process.Start(
                new ProcessStartInfo(words[0], words[1..]) { RedirectStandardOutput = RedirectsOutput })!;
            Task copying = RedirectsOutput
                ? process.StandardOutput.BaseStream.CopyToAsync(Console.OpenStandardError(), token)
                : Task.CompletedTask;
            await process.WaitForExitAsync(token);
            await copying.WaitAsync(OutputTimeout, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return process.ExitCode;
        }
        catch (Win32Exception e)
        {
            throw new UsageException($"cannot run '{words[0]}': {new Win32Exception(e.NativeErrorCode).Message}. Give "
                + "the program and its arguments as separate words.");
        }
    }

    private static bool Has(string[] words, string placeholder) =>
        words.Any(word => word.Contains(placeholder, StringComparison.Ordinal));
}
