using System.Net.Sockets;
using Broker.Client;
using Broker.Client.Security;
using Broker.Model;

namespace Broker.Workflows.Deployment.Preparing;

/// <summary>Keeps the operator and the running cluster in step during a change of the CA.</summary>
internal static class AuthorityGuide
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The admin's profile loses the old CA at once, so no broker may still need it.</summary>
    /// <exception cref="UsageException">A broker that responds has a certificate from the old CA.</exception>
    public static async Task VerifyInstalledAsync(
        ClusterDirectory cluster, Action<string> warn, CancellationToken token)
    {
        TlsOptions tls = new() { Authorities = [.. cluster.AuthorityChange.WithoutOld], VerifyHostName = false };
        string?[] behind = await Task.WhenAll(cluster.BootstrapServers.Select(CheckAsync));
        if (behind.OfType<string>().ToArray() is [_, ..] hosts)
        {
            throw new UsageException($"the certificate on {string.Join(", ", hosts)} is not from the new CA. Install "
                + "the current bundle there first.");
        }

        async Task<string?> CheckAsync(HostAndPort address)
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(token);
            limit.CancelAfter(ConnectTimeout);
            using Socket socket = new(SocketType.Stream, ProtocolType.Tcp);
            try
            {
                await socket.ConnectAsync(address.Host, address.Port, limit.Token);
                await using Stream stream =
                    await TlsHandshake.RunAsync(new NetworkStream(socket), address, tls, null, limit.Token);
            }
            catch (RequestException)
            {
                return address.Host;
            }
            catch (Exception e) when (e is SocketException or IOException
                || (e is OperationCanceledException && !token.IsCancellationRequested))
            {
                warn($"warning: {address} does not respond, so its certificate was not checked");
            }

            return null;
        }
    }

    /// <summary>Describes the state of the change, and the operator's next tasks.</summary>
    /// <param name="prepare">The command that prepares this cluster, without a change.</param>
    public static IEnumerable<string> NextSteps(ClusterDirectory cluster, string prepare)
    {
        AuthorityChange change = cluster.AuthorityChange;
        string clients = $"Give every client and browser the current {cluster.AuthorityFile}. For an application, "
            + "repeat 'broker app add NAME' with its file. Update your Prometheus server's copy too.";
        string hosts = string.Join(' ', cluster.Hosts.Select(host => Shell.Quote(host.Name)));
        string target = cluster.Hosts.Exists(host => host.Name.Contains(':')) ? "\"[$host]:\"" : "$host:";
        string folder = Shell.Quote(Path.GetDirectoryName(cluster.AuthorityFile)!);
        string install = $"Install the bundles: for host in {hosts}; do scp -r {folder}/$host {target} && "
            + "ssh $host sudo broker deploy install $host; done";
        (string state, string[] tasks) = change.LastStep switch
        {
            AuthorityStep.Trust => (
                $"Step 1 of 3: the bundles also trust the new CA, '{change.Incoming?.Subject}'.",
                new[] { install, clients, $"Once all of them have it, run: {prepare} --change-ca issue" }),
            AuthorityStep.Issue => (
                $"Step 2 of 3: the bundles' certificates are from the new CA, '{change.Issuer.Subject}'.",
                [
                    $"Check that every client has the current {cluster.AuthorityFile}: without the new CA, it cannot "
                        + "reconnect to an installed host.",
                    install,
                    $"Once all clients have reconnected, run: {prepare} --change-ca finish. To go back, run: "
                        + $"{prepare} --change-ca undo",
                ]),
            AuthorityStep.Finish => (
                $"Step 3 of 3: the CA is now '{change.Issuer.Subject}'.",
                [install, clients, $"Delete {change.OldDirectory}, which has the old key and allows going back."]),
            _ => ($"The CA stays '{change.Issuer.Subject}'.", [install]),
        };
        return tasks.Select((task, index) => $"  {index + 1}. {task}").Prepend(state);
    }
}
