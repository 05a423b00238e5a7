using System.Diagnostics;
using System.Text.Json.Nodes;
using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Installation;

namespace Broker.Interop.Tests.Hosts;

/// <summary>
/// The cluster of <c>scripts/with-kubernetes</c>: node-0 to node-3, in zone-0 to zone-3. It ends when the script's
/// standard input closes, so it does not outlive the test process.
/// </summary>
internal sealed class KubernetesCluster : IAsyncDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(15);

    private readonly Process _script;

    private KubernetesCluster(Process script, string folder) => (_script, Folder) = (script, folder);

    /// <summary>The working directory of commands; deleted with the cluster.</summary>
    public string Folder { get; }

    /// <summary>The command prefix that runs a program in the cluster's network, with kubectl and helm.</summary>
    public string[] Launcher => [Path.Combine(Folder, "enter"), "env", "-C", Folder];

    public static async Task<KubernetesCluster> StartAsync()
    {
        Requires.Namespaces();
        Requires.Installed("need_kubernetes");
        Requires.Programs("nsenter", "kcat");
        string[] arguments =
            ["--image", await Distribution.Image.Value, Tree.Executable, "sh", "-c", """echo "$CLUSTER"; exec cat"""];
        Process script = Process.Start(new ProcessStartInfo(Path.Combine(Tree.Scripts, "with-kubernetes"), arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        Task<string> errors = script.StandardError.ReadToEndAsync();
        if (await script.StandardOutput.ReadLineAsync() is { } folder)
            return new KubernetesCluster(script, folder);

        using (script)
            throw new InvalidOperationException($"Kubernetes did not start: {await errors}");
    }

    /// <summary>Runs a bash script and returns its output. If it fails, the exception describes the pods.</summary>
    public Task<string> ShellAsync(string script, params string[] arguments)
    {
        const string Prelude = """
            trap '[ $? = 0 ] || { kubectl get pods -o wide; kubectl events --types Warning
                kubectl logs -l app.kubernetes.io/name --all-containers --prefix --tail 40 --ignore-errors; }' EXIT
            """;
        return ChildProcess.RunAsync(
            Launcher[0], [.. Launcher[1..], "bash", "-ec", $"{Prelude}\n{script}", "bash", .. arguments], "", Limit);
    }

    /// <summary>The objects of a kind in the default namespace, ordered by name.</summary>
    public async Task<JsonNode[]> ListAsync(string kind) =>
        [.. JsonNode.Parse(await ShellAsync("kubectl get $1 -o json", kind))!["items"]!.AsArray().OfType<JsonNode>()];

    public async ValueTask DisposeAsync()
    {
        _script.StandardInput.Close();
        await _script.WaitForExitAsync();
        _script.Dispose();
    }
}
