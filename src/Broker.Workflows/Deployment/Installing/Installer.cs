using Broker.Model;
using Broker.Tiering.Stores.External;

namespace Broker.Workflows.Deployment.Installing;

/// <summary>Carries out an <see cref="InstallPlan"/>, and reports each step. Every step can be repeated.</summary>
internal sealed class Installer(
    InstallPlan plan, bool isDryRun, SystemPrograms programs, Action<string> progress, Action<string> warn)
{
    private const string User = "broker";

    /// <summary>The unit's sandbox hides these.</summary>
    private static readonly string[] Hidden = ["/home/", "/root/", "/tmp/", "/var/tmp/", "/run/user/"];

    private readonly List<string> _steps = [];

    /// <summary>This executable if a host can run a copy of it, and otherwise the one that the guide builds.</summary>
    public static string ExecutableToCopy =>
        OperatingSystem.IsLinux() && IsSingleFile && Path.GetFileName(Environment.ProcessPath) == "broker"
            ? Environment.ProcessPath!
            : "dist/broker";

    /// <summary>The steps so far, or those that a dry run would take.</summary>
    public IReadOnlyList<string> Steps => _steps;

    /// <summary>Whether a running broker lacks something that was installed. It reloads only its TLS files.</summary>
    public bool NeedsRestart { get; private set; }

    public async Task RunAsync()
    {
        if (plan.Directories.FirstOrDefault(IsHidden) is { } hidden)
            throw new UsageException($"the unit's sandbox hides {hidden}. Choose a directory in /srv or /mnt.");

        bool keepsExecutable = plan.IsPackaged || await IsNewerInstalledAsync();
        FileChange? executable = keepsExecutable ? null : PlanExecutable();
        foreach (string note in plan.Notes)
            progress(note);
        if (plan.IsPackaged && Environment.ProcessPath != InstallPlan.PackagedExecutable)
            progress($"use the package's {InstallPlan.PackagedExecutable}, and not this executable");

        await CreateUserAsync();
        await CreateDirectoryAsync(Bundle.Target, "root", "750");
        await CreateDirectoryAsync($"{Bundle.Target}/{Bundle.State}", User, "700");
        await CreateDirectoryAsync(InstallPlan.DefaultData, User, "700");
        await CreateDirectoryAsync(plan.Options.DataDirectory, User, "700");
        if (plan.Store is { } store)
            await CreateStoreAsync(store);
        if (executable is not null)
            await WriteAsync(executable);
        else if (!keepsExecutable)
            await LinkExecutableAsync();
        if (SudoPath.NeedsLink())
            await StepAsync($"link {InstallPlan.PackagedExecutable} to {InstallPlan.OwnExecutable}", LinkForSudoAsync);
        foreach (FileChange change in plan.Changes)
            await WriteAsync(change);

        if (_steps.Count == 0)
            progress("The files are up to date.");
        if (isDryRun)
            return;

        AtomicFile.CreatePrivateDirectory(InstallPlan.RecordDirectory);
        foreach ((string name, byte[] content) in plan.Records)
            AtomicFile.Write(Path.Combine(InstallPlan.RecordDirectory, name), content);
        await programs.RunAsync("sync", "--file-system", Bundle.Target, "/usr/local");
    }

    public Task StepAsync(string description, Func<Task> run)
    {
        _steps.Add(description);
        progress(isDryRun ? $"would {description}" : description);
        return isDryRun ? Task.CompletedTask : run();
    }

    private static bool IsHidden(string path) =>
        Hidden.Any(prefix => $"{path}/".StartsWith(prefix, StringComparison.Ordinal));

    // A build with the .NET runtime is a directory of files.
    private static bool IsSingleFile => !File.Exists(Path.Combine(AppContext.BaseDirectory, "broker.dll"));

    // The copy that installed the host may still be there after an upgrade, and may be unable to open the data.
    private async Task<bool> IsNewerInstalledAsync()
    {
        string printed = (await programs.TryAsync(InstallPlan.OwnExecutable, "--version")).Output;
        if (!Version.TryParse(printed.Split('+', '-', '\n')[0], out Version? installed)
            || installed <= typeof(Installer).Assembly.GetName().Version)
        {
            return false;
        }

        progress($"keep {InstallPlan.OwnExecutable}, which is the newer release {installed}");
        return true;
    }

    private static FileChange? PlanExecutable()
    {
        string running = Environment.ProcessPath!;
        if (!IsSingleFile && (IsHidden(running) || Path.GetFileName(running) != "broker"))
        {
            throw new UsageException($"this build of broker needs the files in {AppContext.BaseDirectory}, where "
                + "the unit cannot run it. Move that directory to /opt, or use the native executable.");
        }

        byte[]? content = IsSingleFile ? File.ReadAllBytes(running) : null;
        return content is null || AtomicFile.Has(InstallPlan.OwnExecutable, content)
            ? null
            : new(InstallPlan.OwnExecutable, content, "755", "root");
    }

    private async Task LinkExecutableAsync()
    {
        string running = Environment.ProcessPath!;
        if (IsSingleFile || running == InstallPlan.OwnExecutable
            || new FileInfo(InstallPlan.OwnExecutable).LinkTarget == running)
        {
            return;
        }

        NeedsRestart = true;
        await StepAsync(
            $"link {InstallPlan.OwnExecutable} to {running}",
            () => programs.RunAsync("ln", "-sfT", running, InstallPlan.OwnExecutable));
    }

    // Some hosts have a read-only /usr/bin, and the broker does not need the link.
    private async Task LinkForSudoAsync()
    {
        if (!await programs.SucceedsAsync("ln", "-sT", InstallPlan.OwnExecutable, InstallPlan.PackagedExecutable))
            warn($"warning: cannot write to /usr/bin. Use 'sudo {InstallPlan.OwnExecutable}'.");
    }

    private async Task CreateUserAsync()
    {
        if (!await programs.SucceedsAsync("getent", "group", User))
            await StepAsync($"create the group {User}", () => programs.RunAsync("groupadd", "--system", User));
        if (!await programs.SucceedsAsync("getent", "passwd", User))
        {
            await StepAsync($"create the user {User}", () => programs.RunAsync(
                "useradd", "--system", "--gid", User, "--home-dir", InstallPlan.DefaultData, "--no-create-home",
                "--shell", "/usr/sbin/nologin", User));
        }
    }

    private async Task CreateStoreAsync(string store)
    {
        if (MountTable.FindUnmounted(store) is { } share)
            warn($"warning: {share} is not mounted. Mount it, and run this command again.");
        else
            await CreateDirectoryAsync(store, User, "700");
    }

    // A new disk's mount point belongs to root. A directory with files keeps its owner.
    private async Task CreateDirectoryAsync(string path, string owner, string mode)
    {
        string? found =
            Directory.Exists(path) ? (await programs.RunAsync("stat", "-Lc", "%U:%G", path)).Trim() : null;
        if (found == $"{owner}:{User}")
            return;
        if (found is not null && Directory.GetFileSystemEntries(path).Any(IsContent))
        {
            string chown = $"chown -R {User}:{User} {Shell.Quote(path)}";
            if (owner == User && !found.StartsWith($"{User}:", StringComparison.Ordinal))
                warn($"warning: {path} belongs to {found}. Run: {chown}");
            return;
        }

        await StepAsync(
            $"create {path}", () => programs.RunAsync("install", "-d", "-o", owner, "-g", User, "-m", mode, path));

        static bool IsContent(string entry) => Path.GetFileName(entry) != "lost+found";
    }

    private Task WriteAsync(FileChange change)
    {
        NeedsRestart |=
            Path.GetFileName(change.Path) is not (Bundle.Keystore or Bundle.Authority or BundleStamp.FileName);
        if (change.Content is null)
            return StepAsync($"delete {change.Path}", () => programs.RunAsync("rm", "-f", change.Path));

        return StepAsync($"{(File.Exists(change.Path) ? "replace" : "write")} {change.Path}", async () =>
        {
            Directory.CreateDirectory(Path.GetDirectoryName(change.Path)!);
            string staged = AtomicFile.Stage(change.Path, change.Content);
            await programs.RunAsync("chgrp", change.Group, staged);
            await programs.RunAsync("chmod", change.Mode, staged);
            File.Move(staged, change.Path, overwrite: true);
        });
    }
}
