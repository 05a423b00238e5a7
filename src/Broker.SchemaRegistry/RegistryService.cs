using Broker.Model.Acls;
using Broker.SchemaRegistry.Replication;
using Broker.SchemaRegistry.Rules;
using Broker.SchemaRegistry.State;
using Broker.Schemas;
using Broker.Server.Security;

namespace Broker.SchemaRegistry;

/// <summary>
/// The registry's operations, on any broker: authorized, audited and linearizable. Only a schema that this broker
/// already has is still found while the log is unavailable. All throw <see cref="RegistryException"/>. Thread-safe.
/// </summary>
internal sealed class RegistryService(
    RegistryView view, RegistryWriter writer, Worker worker, SchemaParser parser, SubjectAccess access,
    TimeProvider time)
{
    public const int Latest = -1;

    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan StaleReadDelay = TimeSpan.FromSeconds(3);

    /// <summary>Cheap enough to call for each record. A deletion on another broker may show a moment later.</summary>
    public async ValueTask<ParsedSchema> GetParsedAsync(CallContext call, int id)
    {
        RegistryState state = view.State;
        if (!access.CanRead(call, state, id))
            state = await view.SyncAsync(Timeout);
        StoredSchema schema = access.RequireSchema(call, state, id);
        return parser.Find(schema) ?? await worker.RunAsync(() => parser.Get(state, schema), call.Cancellation);
    }

    public Task<SchemaInfo> GetSchemaAsync(CallContext call, int id) =>
        ReadEvenIfStaleAsync(state => Task.FromResult(access.RequireSchema(call, state, id).ToInfo()));

    /// <summary>The schema in one of Confluent's formats. The caller has authorized the read.</summary>
    /// <param name="format">Ignored unless the schema's type has it, since clients send one for all types.</param>
    public async Task<SchemaInfo> FormatAsync(CallContext call, SchemaInfo schema, string format)
    {
        Func<ParsedSchema, string>? print = (schema.Format, format.ToUpperInvariant()) switch
        {
            (SchemaFormat.Avro, "RESOLVED") when schema.References.Count > 0 => avro => avro.Resolve(),
            (SchemaFormat.Protobuf, "SERIALIZED") => proto => ((ProtobufSchema)proto).ToBase64Descriptor(),
            (SchemaFormat.Protobuf, "IGNORE_EXTENSIONS") => proto => ((ProtobufSchema)proto).ToTextWithoutExtensions(),
            _ => null,
        };
        if (print is null)
            return schema;

        ParsedSchema parsed = await GetParsedAsync(call with { IsAuthorized = true }, schema.Id);
        if (schema.Format == SchemaFormat.Avro && !access.CanReadReferences(call, view.State, schema.Id))
            return schema;
        try
        {
            return schema with { Text = await worker.RunAsync(() => print(parsed), call.Cancellation) };
        }
        catch (SchemaException e)
        {
            throw new RegistryException(RegistryException.InvalidSchema, e.Message);
        }
    }

    public async Task<SubjectVersion[]> ListUsesAsync(CallContext call, int id, Deleted deleted = Deleted.Exclude)
    {
        RegistryState state = await view.SyncAsync(Timeout);
        access.RequireSchema(call, state, id);
        return [.. state.UsesOf(id).Where(use => use.Matches(deleted) && access.CanSee(call, use.Subject))];
    }

    public async Task<string[]> ListSubjectsAsync(
        CallContext call, Deleted deleted = Deleted.Exclude, string prefix = "")
    {
        RegistryState state = await view.SyncAsync(Timeout);
        return await worker.RunAsync(
            () => state.Subjects(prefix, deleted).Where(subject => access.CanSee(call, subject)).ToArray(),
            call.Cancellation);
    }

    /// <summary>The versions that the caller may read. Each text is decompressed when it is enumerated.</summary>
    public async Task<IEnumerable<VersionInfo>> ListSchemasAsync(
        CallContext call, Deleted deleted, string prefix, bool latestOnly, int offset, int limit)
    {
        RegistryState state = await view.SyncAsync(Timeout);
        SubjectVersion[] page = await worker.RunAsync(
            () => state.Subjects(prefix, Deleted.Include)
                .Where(subject => access.Allows(call, AclOperation.Read, subject))
                .SelectMany(subject => state.VersionsOf(subject, deleted).TakeLast(latestOnly ? 1 : int.MaxValue))
                .Skip(offset).Take(limit).ToArray(),
            call.Cancellation);
        return page.Select(version => InfoOf(state, version));
    }

    public async Task<int[]> ListVersionsAsync(CallContext call, string subject, Deleted deleted = Deleted.Exclude)
    {
        access.Require(call, AclOperation.Describe, subject);
        RegistryState state = await view.SyncAsync(Timeout);
        Lookup.RequireSubject(state, subject, deleted == Deleted.Only ? Deleted.Include : deleted);
        return [.. state.VersionsOf(subject, deleted).Select(each => each.Version)];
    }

    public async Task<VersionInfo> GetVersionAsync(
        CallContext call, string subject, int version, Deleted deleted = Deleted.Exclude)
    {
        access.Require(call, AclOperation.Read, subject);
        return version == Latest ? Find(await view.SyncAsync(Timeout))
            : await ReadEvenIfStaleAsync(state => Task.FromResult(Find(state)));

        VersionInfo Find(RegistryState state) => InfoOf(state, Lookup.Version(state, subject, version, deleted));
    }

    /// <summary>The latest version whose metadata satisfies a condition.</summary>
    public async Task<VersionInfo> FindByMetadataAsync(
        CallContext call, string subject, Func<string, bool> matches, Deleted deleted)
    {
        access.Require(call, AclOperation.Read, subject);
        RegistryState state = await view.SyncAsync(Timeout);
        Lookup.RequireSubject(state, subject, deleted);
        SubjectVersion? found = await worker.RunAsync(
            () => state.VersionsOf(subject, deleted).Reverse()
                .FirstOrDefault(each => state.Schemas[each.Id].Metadata is { } metadata && matches(metadata)),
            call.Cancellation);
        return InfoOf(state, found ?? throw NotInSubject(subject));
    }

    public async Task<int[]> ListReferrersAsync(CallContext call, string subject, int version)
    {
        access.Require(call, AclOperation.Read, subject);
        RegistryState state = await view.SyncAsync(Timeout);
        return [.. state.ReferrersOf(Lookup.Version(state, subject, version, Deleted.Include))
            .Where(id => state.UsesOf(id).Any(use => !use.IsDeleted))];
    }

    public Task<VersionInfo> FindAsync(CallContext call, string subject, SchemaRequest request, Deleted deleted)
    {
        access.RequireReadOrWrite(call, subject, request);
        return ReadEvenIfStaleAsync(state => CompareAsync(call, token =>
        {
            Lookup.RequireSubject(state, subject, deleted);
            var candidate = new Candidate(state, subject, request);
            return InfoOf(state, candidate.FindIn(state, deleted, token) ?? throw NotInSubject(subject));
        }));
    }

    /// <param name="version">Null for the versions that a registration would check.</param>
    public async Task<IReadOnlyList<Conflict>> CheckAsync(
        CallContext call, string subject, SchemaRequest request, int? version)
    {
        access.RequireReadOrWrite(call, subject, request);
        RegistryState state = await view.SyncAsync(Timeout);
        SubjectVersion? only = version is null ? null
            : version == Latest ? state.LatestOf(subject, Deleted.Exclude)
            : Lookup.Version(state, subject, version.Value, Deleted.Exclude);
        return await CompareAsync(
            call, token => new Candidate(state, subject, request).FindConflicts(state, parser, only, token));
    }

    /// <summary>What a registration would do: return a version that the subject has, or fail with conflicts.</summary>
    public async Task<(int? Existing, IReadOnlyList<Conflict> Conflicts)> PreviewAsync(
        CallContext call, string subject, SchemaRequest request)
    {
        access.RequireReadOrWrite(call, subject, request);
        Lookup.RequireValidName(subject);
        RegistryState state = await view.SyncAsync(Timeout);
        return await CompareAsync(call, token =>
        {
            var candidate = new Candidate(state, subject, request);
            int? existing = candidate.FindRepeated(state, token)?.Version;
            return (existing, existing is null ? candidate.FindConflicts(state, parser, only: null, token) : []);
        });
    }

    public async Task<VersionInfo> RegisterAsync(CallContext call, string subject, SchemaRequest request)
    {
        access.Require(call, AclOperation.Write, subject);
        access.RequireReferences(call, request);
        Lookup.RequireValidName(subject);

        // Serializers register their schema whenever they start, so a repetition must work without the log.
        Task<RegistryState> sync = view.SyncAsync(Timeout);
        if (await OrStaleAsync(sync, FindExistingAsync) is { Existing: { } stale })
            return stale;
        Prepared prepared = await FindExistingAsync(await sync);
        if (prepared.Existing is { } existing)
            return existing;

        (SubjectVersion version, StoredSchema schema) = await WriteAsync(
            call, "RegisterSchema", subject,
            (draft, token) => Registration.Register(draft, prepared.Candidate, parser, token),
            added => $"version={added.Version.Version} id={added.Schema.Id}");
        return new VersionInfo(subject, version.Version, version.IsDeleted, schema.ToInfo());

        Task<Prepared> FindExistingAsync(RegistryState state) => CompareAsync(call, token =>
        {
            var candidate = new Candidate(state, subject, request);
            SubjectVersion? same = Registration.FindExisting(state, candidate, token);
            return new Prepared(candidate, same is null ? null : InfoOf(state, same));
        });
    }

    public Task<int[]> DeleteSubjectAsync(CallContext call, string subject, bool isPermanent)
    {
        access.Require(call, AclOperation.Delete, subject);
        return WriteAsync(
            call, "DeleteSubject", subject, (draft, _) => Deletion.DeleteSubject(draft, subject, isPermanent),
            versions => $"versions={versions.Length} permanent={isPermanent}");
    }

    public Task<int> DeleteVersionAsync(CallContext call, string subject, int version, bool isPermanent)
    {
        access.Require(call, AclOperation.Delete, subject);
        return WriteAsync(
            call, "DeleteSchemaVersion", subject,
            (draft, _) => Deletion.DeleteVersion(draft, subject, version, isPermanent),
            deleted => $"version={deleted} permanent={isPermanent}");
    }

    /// <param name="subject">Null for the global config, here and below.</param>
    public async Task<SubjectConfig> GetConfigAsync(CallContext call, string? subject, bool defaultToGlobal)
    {
        (SubjectConfig own, SubjectConfig effective) = await ReadConfigAsync(call, subject);
        return subject is null || defaultToGlobal || own.HasConfig
            ? effective
            : throw ConfigRules.NoCompatibility(subject);
    }

    public async Task<RegistryMode> GetModeAsync(CallContext call, string? subject, bool defaultToGlobal)
    {
        (SubjectConfig own, SubjectConfig effective) = await ReadConfigAsync(call, subject);
        return subject is null || defaultToGlobal
            ? effective.Mode!.Value
            : own.Mode ?? throw ConfigRules.NoMode(subject);
    }

    public Task<SubjectConfig> SetConfigAsync(CallContext call, SubjectConfig change) => AlterAsync(
        call, "AlterSchemaConfig", change.Subject == "" ? null : change.Subject,
        draft => ConfigRules.SetConfig(draft, change),
        $"compatibility={change.Compatibility?.Name()} normalize={change.Normalize}"
        + (change.HasPolicies ? $" validateFields={change.ValidateFields} lenient={change.IsLenient}" : ""));

    public Task<SubjectConfig> DeleteConfigAsync(CallContext call, string? subject) => AlterAsync(
        call, "DeleteSchemaConfig", subject, draft => ConfigRules.DeleteConfig(draft, subject ?? ""), "");

    public Task<RegistryMode> SetModeAsync(CallContext call, string? subject, RegistryMode mode, bool force)
    {
        // An import chooses ids, which all subjects share.
        if (mode == RegistryMode.Import)
            access.Require(call, AclOperation.AlterConfigs, null);
        return AlterAsync(
            call, "AlterSchemaMode", subject, draft => ConfigRules.SetMode(draft, subject ?? "", mode, force),
            $"mode={mode.Name()}");
    }

    public Task<RegistryMode> DeleteModeAsync(CallContext call, string? subject) => AlterAsync(
        call, "DeleteSchemaMode", subject, draft => ConfigRules.DeleteMode(draft, subject ?? ""), "");

    private static VersionInfo InfoOf(RegistryState state, SubjectVersion version) =>
        new(version.Subject, version.Version, version.IsDeleted, state.Schemas[version.Id].ToInfo());

    private static RegistryException NotInSubject(string subject) =>
        new(RegistryException.SchemaNotFound, $"Schema not found in subject '{subject}'.");

    /// <summary>Runs work that may parse every version of a subject, within the timeout.</summary>
    private async Task<T> CompareAsync<T>(CallContext call, Func<CancellationToken, T> compare)
    {
        using var expiry = new CancellationTokenSource(Timeout, time);
        try
        {
            return await worker.RunAsync(() => compare(expiry.Token), call.Cancellation);
        }
        catch (OperationCanceledException) when (expiry.IsCancellationRequested)
        {
            throw new RegistryException(
                RegistryException.TimedOut, "The check timed out. Retry, or delete old versions of the subject.");
        }
    }

    private async Task<(SubjectConfig Own, SubjectConfig Effective)> ReadConfigAsync(CallContext call, string? subject)
    {
        access.RequireConfigRead(call, subject);
        RegistryState state = await view.SyncAsync(Timeout);
        return (state.OwnConfig(subject ?? ""), state.EffectiveConfig(subject ?? ""));
    }

    private Task<T> AlterAsync<T>(CallContext call, string action, string? subject, Func<Draft, T> plan, string detail)
    {
        access.Require(call, AclOperation.AlterConfigs, subject);
        if (subject is not null)
            Lookup.RequireValidName(subject);
        return WriteAsync(call, action, subject, (draft, _) => plan(draft), _ => detail);
    }

    // The caller cannot cancel it, so that every change is audited.
    private async Task<T> WriteAsync<T>(
        CallContext call, string action, string? subject, Func<Draft, CancellationToken, T> plan,
        Func<T, string> detail)
    {
        try
        {
            T result = await writer.SubmitAsync(call, action, plan, Timeout);
            access.Audit(call, action, subject, detail(result));
            return result;
        }
        catch (RegistryException failure) when (failure.Status >= 500)
        {
            access.Audit(call, action, subject, "(timed out, outcome unknown)");
            throw;
        }
    }

    private async Task<T> ReadEvenIfStaleAsync<T>(Func<RegistryState, Task<T>> read)
        where T : class
    {
        Task<RegistryState> sync = view.SyncAsync(Timeout);
        return await OrStaleAsync(sync, read) ?? await read(await sync);
    }

    /// <summary>Null if the sync ends soon, or if the local copy cannot satisfy the read.</summary>
    private async Task<T?> OrStaleAsync<T>(Task sync, Func<RegistryState, Task<T>> read)
        where T : class
    {
        await sync.WaitAsync(StaleReadDelay, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        try
        {
            return sync.IsCompleted ? null : await read(view.State);
        }
        catch (RegistryException)
        {
            return null;
        }
    }

    private sealed record Prepared(Candidate Candidate, VersionInfo? Existing);
}
