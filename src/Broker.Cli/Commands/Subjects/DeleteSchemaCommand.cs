using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client.SchemaRegistry;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Workflows.Migration.Schemas;

namespace Broker.Cli.Commands.Subjects;

/// <summary><c>broker schema delete SUBJECT</c>.</summary>
internal sealed class DeleteSchemaCommand : SchemaCommand
{
    private readonly Argument<string> _subject = new("subject") { Description = "The subject" };
    private readonly Option<int?> _version = new("--version") { Description = "Default: all versions" };
    private readonly Option<bool> _ifExists = new("--if-exists") { Description = "Succeed if it is already deleted" };
    private readonly Option<bool> _permanent = new("--permanent")
    {
        Description = "Also remove the schemas: records that use them can no longer be decoded",
    };

    public DeleteSchemaCommand()
        : base("delete", "Soft-delete a subject or one version; its schemas can still be read by id")
    {
        Arguments.Add(_subject);
        Options.AddAll(_version, _permanent, _ifExists, DryRun.Option());
    }

    protected override async Task<Result?> ExecuteAsync(
        RegistryConnection connection, ParseResult parsed, CancellationToken token)
    {
        string subject = parsed.GetRequiredValue(_subject);
        int? version = parsed.GetAtLeast(_version, 1);
        bool isPermanent = parsed.GetValue(_permanent), ifExists = parsed.GetValue(_ifExists);
        ISchemaRegistryClient registry = await connection.GetAsync(token);
        string versions = version is null ? "all versions" : $"version {version}";
        if (await StopsAtAsync($"{(isPermanent ? "" : "soft-")}delete {versions} of {subject}", ValidateAsync))
            return null;

        // A registry deletes permanently only what is soft-deleted. If it refuses for another reason, such as a
        // protection, the subject must stay usable, so the soft delete is not the first request.
        IReadOnlyList<int> deleted;
        try
        {
            deleted = await DeleteAsync(isPermanent, mayBeMissing: ifExists);
        }
        catch (SchemaRegistryException e) when (e.ErrorCode
            is SchemaErrorCodes.SubjectNotSoftDeleted or SchemaErrorCodes.VersionNotSoftDeleted)
        {
            await DeleteAsync(permanent: false, mayBeMissing: true);
            deleted = await DeleteAsync(permanent: true, mayBeMissing: ifExists);
        }

        string how = isPermanent ? "permanently deleted" : "soft-deleted";
        return new(
            new JsonObject { ["subject"] = subject, ["versions"] = deleted.ToJson(), ["permanent"] = isPermanent },
            deleted.Count == 0
                ? $"{subject}: nothing to delete"
                : $"{subject}: {how} version{(deleted.Count > 1 ? "s" : "")} {string.Join(", ", deleted)}");

        async Task ValidateAsync(Preflight check)
        {
            await RequirePermissionAsync(check, connection, AclOperation.Delete, subject);
            if (ifExists && !(await registry.ListSubjectsAsync(subject, isPermanent, token)).Contains(subject))
                return;
            await RequireWritableAsync(registry, subject, token);
            IReadOnlyList<int> all = await registry.ListVersionsAsync(subject, isPermanent, token);
            Preflight.Require(
                version is null || ifExists || all.Contains(version.Value), ErrorCode.ResourceNotFound,
                $"{subject} has no version {version}");
            foreach (int each in await StoredVersion.ListLiveAsync(registry, subject, token))
            {
                Preflight.Require(
                    each != (version ?? each) || await registry.ListReferencingIdsAsync(subject, each, token) is [],
                    ErrorCode.PolicyViolation, $"another schema refers to version {each}");
            }

            if (isPermanent)
                check.Discard("records that use these schemas can no longer be decoded");
        }

        async Task<IReadOnlyList<int>> DeleteAsync(bool permanent, bool mayBeMissing)
        {
            try
            {
                return version is null
                    ? await registry.DeleteSubjectAsync(subject, permanent, token)
                    : [await registry.DeleteVersionAsync(subject, version, permanent, token)];
            }
            catch (SchemaRegistryException e) when (mayBeMissing && e.ErrorCode
                is SchemaErrorCodes.SubjectNotFound or SchemaErrorCodes.VersionNotFound
                or SchemaErrorCodes.SubjectSoftDeleted or SchemaErrorCodes.VersionSoftDeleted)
            {
                return [];
            }
        }
    }
}
