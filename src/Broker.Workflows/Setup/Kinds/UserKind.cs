using System.Runtime.CompilerServices;
using Broker.Client.Access;
using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Protocol.Input;
using Broker.Protocol.Security;
using Broker.Workflows.Setup.Files;

namespace Broker.Workflows.Setup.Kinds;

/// <summary>SCRAM users. A cluster never reveals a password, so one is set only for a new user or on request.</summary>
internal sealed class UserKind() : ResourceKind("users", "user")
{
    private const string Name = "name";
    private const string PasswordEnv = "passwordEnv";
    private const string PasswordFile = "passwordFile";
    private const string Iterations = "iterations";
    private const string Prefix = "prefix";
    private const string Reads = "read";
    private const string Writes = "write";
    private const int MaxPasswordBytes = 4096;

    private static readonly FieldType Variable = new(
        "the name of an environment variable, without $",
        text => text != "" && text.All(c => char.IsAsciiLetterOrDigit(c) || c == '_') ? text : null,
        """{"type":"string","pattern":"^[A-Za-z0-9_]+$"}""");

    private static readonly FieldType Topics = FieldType.ListOf(FieldType.Text(249));

    // Kept apart from the changes, which are printed. A file is read once, because it may be a pipe.
    private static readonly ConditionalWeakTable<Change, string> Passwords = [];

    public override Field[] Fields { get; } =
    [
        new(Name, FieldType.Text(255), "The user name, without User:.", FieldRole.Name),
        new(PasswordEnv, Variable, "The environment variable that has the password.", FieldRole.Secret),
        new(PasswordFile, FieldType.Text(4096), "A file with the password, relative to this one.", FieldRole.Secret),
        new(
            Iterations,
            FieldType.Count(ScramMechanism.MinIterations, ScramMechanism.MaxIterations),
            "Key derivation iterations. A change sets the password again.",
            FieldRole.Optional),
        new(Prefix, FieldType.Text(249), "The start of the names that its application owns.", FieldRole.Qualifier),
        new(Reads, Topics, "Other topics that the application consumes.", FieldRole.Qualifier),
        new(Writes, Topics, "Other topics that the application produces to.", FieldRole.Qualifier),
    ];

    /// <summary>The ACLs that an entry declares beside its user.</summary>
    public static AppAccess AccessOf(Resource user) =>
        new(user.Name, user[Prefix], user[Reads]?.Split(',') ?? [], user[Writes]?.Split(',') ?? []);

    public override IEnumerable<Resource> Declare(Resource entry, Problems problems)
    {
        if (!IsValidName(entry.Name))
            problems.Add(entry.Line, "write the user name without 'User:' and without control characters");
        if (entry[PasswordEnv] is not null && entry[PasswordFile] is not null)
            problems.Add(entry.Lines[PasswordFile], $"use either {PasswordEnv} or {PasswordFile}");
        if (AccessOf(entry) is { Acls: [_, ..], Mistake: { } mistake })
            problems.Add(entry.Line, mistake);
        return [entry];
    }

    public override IEnumerable<Resource> ToEntries(Resource[] resources)
    {
        foreach (Resource user in resources.Where(each => each.Number(Iterations) == ScramMechanism.MinIterations))
            user[Iterations] = null;
        return resources;
    }

    public override async Task<IEnumerable<Resource>> ReadAsync(ClusterState cluster)
    {
        List<Resource> users = [];
        var credentials = (await cluster.Client.Users.ListAsync(cluster.Token)).ToLookup(each => each.User);
        foreach (var alike in credentials.Select(user => user.Key).GroupBy(VariableOf))
        {
            foreach (string name in alike)
            {
                // Users such as a-b and a.b must not end up with one password.
                string variable =
                    alike.Key + (alike.Count() > 1 ? $"_{SubscriptionConfigs.HashOf(name).ToUpperInvariant()}" : "");
                users.Add(new(name)
                {
                    [Name] = name,
                    [PasswordEnv] = variable,
                    [Iterations] = $"{credentials[name].Max(each => each.Iterations)}",
                    Denial = IsValidName(name) ? null : "a setup file cannot have this name",
                    Remarks = { $"its password cannot be exported; set {variable} to create the user" },
                });
            }
        }

        return users;
    }

    public override async Task ValidateAsync(SetupPlan plan, List<Change> changes)
    {
        PlanOptions options = plan.Options;
        if (changes.RemoveAll(change => change.Wanted is null && change.Name == options.Caller) > 0)
            plan.Notes.Add($"user '{options.Caller}' is not pruned, because this command logs in as that user");

        ILookup<bool, Resource> rotated = plan.Wanted(this)
            .ExceptBy(changes.Select(each => each.Name), user => user.Name)
            .ToLookup(user => options.Rotate.Contains(user.Name) || (options.Rotate.Contains("*") && HasSource(user)));
        if (rotated[false].Any(HasSource))
            plan.Notes.Add("the passwords of existing users are not compared; --rotate-password sets them");
        if (rotated[true].Any())
        {
            changes.AddRange(rotated[true].Join(
                await ReadAsync(plan.Cluster), u => u.Name, u => u.Name, (user, now) => new Change(this, now, user)));
        }

        await plan.Cluster.RequireAsync(AclOperation.Alter, changes);
        await plan.Cluster.ForEachAsync(changes.Where(each => each.Wanted is null), async change =>
        {
            ClusterState cluster = plan.Cluster;
            var uses = await DependencyWarnings.FindAsync(
                cluster.Client, $"User:{change.Name}", cluster.Progress, cluster.Token);
            change.Warnings.AddRange(uses.Select(use => $"{use.Description}. {use.Remedy}."));
        });
        foreach (Change change in changes.Where(each => each.Wanted is not null))
        {
            change.Differences.Add(new("password", change.Current is null ? null : "(hidden)", "(hidden)"));
            change.Blocker = ReadPassword(plan, change);
            if (change.Current is not null)
                change.Warnings.Add("its connections are closed; `broker app rotate` keeps the old password working");
            if (change.Name != options.Caller)
                continue;
            (change.Stage, change.MayLockOut) = (Stage.Login, true);
            change.Warnings.Add("this command logs in as this user; its profile then needs the new password");
        }
    }

    public override Task ApplyAsync(SetupPlan plan, Change[] changes) => plan.Cluster.ForEachAsync(changes, change =>
    {
        (IUserClient users, CancellationToken token) = (plan.Cluster.Client.Users, plan.Cluster.Token);
        Passwords.TryGetValue(change, out string? password);
        long? iterations = change.Wanted?.Number(Iterations) ?? change.Current?.Number(Iterations);
        return plan.Revocation.AwaitAsync(change.Wanted is null
            ? users.DeleteAsync(change.Name, token)
            : users.SetPasswordAsync(change.Name, password!, (int?)iterations ?? ScramMechanism.MinIterations, token));
    });

    private static bool HasSource(Resource user) => (user[PasswordEnv] ?? user[PasswordFile]) is not null;

    private static bool IsValidName(string name) =>
        name.Length <= 255 && !name.StartsWith("User:", StringComparison.Ordinal) && !name.Any(char.IsControl);

    private static string VariableOf(string user) =>
        "PASSWORD_" + string.Concat(user.Select(c => char.IsAsciiLetterOrDigit(c) ? char.ToUpperInvariant(c) : '_'));

    /// <summary>Returns why there is no password, or null.</summary>
    private static string? ReadPassword(SetupPlan plan, Change change)
    {
        (string? variable, string? file) = (change.Subject[PasswordEnv], change.Subject[PasswordFile]);
        if (!HasSource(change.Subject))
            return $"it needs a password; add {PasswordEnv} or {PasswordFile}";
        if (!plan.Options.ReadsPasswords)
            return null;
        try
        {
            string? text = file is null
                ? plan.Options.Variables(variable!)
                : ReadPasswordFile(Path.Combine(Path.GetDirectoryName(plan.File.Path) ?? "", file));

            // The runtime replaces the bytes of a variable that are not UTF-8.
            if (file is null && text?.Contains('\uFFFD') == true)
                return $"the variable that {PasswordEnv} names is not UTF-8 text; set it in UTF-8";
            if (text?.TrimEnd('\r', '\n') is [_, ..] password && !password.Contains('\n'))
            {
                Passwords.Add(change, password);
                return null;
            }

            // A name in lower case may be the password itself.
            string? shown = variable?.Any(char.IsLower) == true ? $"that {PasswordEnv} names" : variable;
            return file is null ? $"set the variable {shown} to its password" : $"{file} must have exactly one line";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return $"cannot read its {PasswordFile}: {e.Message}";
        }
    }

    private static string ReadPasswordFile(string path)
    {
        using Stream input = SmallFile.Open(path);
        byte[] bytes = SmallFile.Read(input, MaxPasswordBytes)
            ?? throw new InputException($"{path} exceeds {MaxPasswordBytes >> 10} KiB; it must hold only the password");
        return InputText.Decode(bytes, path);
    }
}
