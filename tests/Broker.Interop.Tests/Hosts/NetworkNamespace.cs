using System.Diagnostics;
using Broker.Interop.Tests.Clients;

namespace Broker.Interop.Tests.Hosts;

/// <summary>
/// An unnamed network namespace with its own mounts and host name. A placeholder process keeps it alive and exits when
/// its standard input closes. Without root, the outermost one also creates a user namespace.
/// </summary>
internal sealed class NetworkNamespace : IDisposable
{
    private static readonly string[] CreateUser = Environment.IsPrivilegedProcess ? [] : ["--map-root-user"];

    private static readonly string[] EnterUser =
        Environment.IsPrivilegedProcess ? [] : ["--user", "--preserve-credentials"];

    private readonly Process _holder;

    private NetworkNamespace(Process holder) => _holder = holder;

    public int ProcessId => _holder.Id;

    /// <summary>The command prefix that runs a program here. The program keeps the launcher's process id.</summary>
    public string[] Launcher => ["nsenter", $"--target={ProcessId}", .. EnterUser, "--net", "--mount", "--uts"];

    /// <param name="parent">The namespace whose mounts and user are inherited.</param>
    public static async Task<NetworkNamespace> CreateAsync(NetworkNamespace? parent = null)
    {
        string[] unshare = parent is null ? ["unshare", .. CreateUser] : [.. parent.Launcher, "unshare"];
        Process holder = Spawn([.. unshare, "--net", "--mount", "--uts", "sh", "-c", "echo created; exec cat"]);
        if (await holder.StandardOutput.ReadLineAsync() == "created")
            return new NetworkNamespace(holder);

        using (holder)
        {
            throw new InvalidOperationException(
                "Cannot create a network namespace. Run as root or allow unprivileged user namespaces. "
                + await holder.StandardError.ReadToEndAsync());
        }
    }

    /// <summary>Runs a command to its end and returns its output; throws unless it exits with 0.</summary>
    public Task<string> RunAsync(params string[] command) =>
        ChildProcess.RunAsync(Launcher[0], [.. Launcher[1..], .. command]);

    /// <summary>Runs a bash script whose arguments are <c>$1</c> and up.</summary>
    public Task<string> ShellAsync(string script, params string[] arguments) =>
        RunAsync(["bash", "-ec", $"PATH=$PATH:/usr/sbin:/sbin; {script}", "bash", .. arguments]);

    /// <summary>Starts a command with all standard streams redirected. The caller ends and disposes it.</summary>
    public Process Start(params string[] command) => Spawn([.. Launcher, .. command]);

    public void Dispose()
    {
        _holder.Kill();
        _holder.WaitForExit();
        _holder.Dispose();
    }

    private static Process Spawn(string[] command) => Process.Start(new ProcessStartInfo(command[0], command[1..])
    {
        RedirectStandardInput = true,
        RedirectStandardOutput = true,
        RedirectStandardError = true,
    })!;
}
