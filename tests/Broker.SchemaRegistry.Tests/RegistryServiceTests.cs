using Broker.Model;
using Broker.Model.Acls;
using Broker.SchemaRegistry.Rules;
using Broker.SchemaRegistry.State;
using Broker.SchemaRegistry.Tests.Support;
using Broker.Schemas;
using static Broker.SchemaRegistry.RegistryException;
using static Broker.SchemaRegistry.Tests.Support.RegistryBench;
using static Broker.SchemaRegistry.Tests.Support.Samples;

namespace Broker.SchemaRegistry.Tests;

public sealed class RegistryServiceTests : IDisposable
{
    private static readonly SchemaRequest First = Record("R", "a:int");
    private static readonly SchemaRequest Second = Record("R", "a:int", "b:int=0");

    private static readonly SchemaRequest Referring = Record("Outer", "inner:R") with
    {
        References = [new("R", "inner", 1)],
    };

    private readonly RegistryBench _bench = new();

    private RegistryService Service => _bench.Service;

    public void Dispose() => _bench.Dispose();

    [Fact]
    public async Task A_schema_has_one_id_in_all_subjects_and_a_repetition_writes_nothing()
    {
        Assert.Equal(1, await _bench.RegisterAsync("a", First));
        Assert.Equal(2, await _bench.RegisterAsync("a", Second));
        Assert.Equal(2, await _bench.RegisterAsync("b", Second));
        int records = _bench.Log.Count;

        Assert.Equal(1, await _bench.RegisterAsync("a", First with { Text = $" {First.Text}\r\n" }));

        Assert.Equal(records, _bench.Log.Count);
        Assert.Equal(["a:2", "b:1"], (await Service.ListUsesAsync(Caller, 2)).Select(x => $"{x.Subject}:{x.Version}"));
    }

    // Version 1 has a. Version 2 replaces it with b, both with defaults. Only version 1 conflicts with a string a.
    [Theory]
    [InlineData("NONE", true, true, true)]
    [InlineData("BACKWARD", false, true, true)]
    [InlineData("BACKWARD_TRANSITIVE", false, true, false)]
    [InlineData("FORWARD", true, false, true)]
    [InlineData("FORWARD_TRANSITIVE", true, false, false)]
    [InlineData("FULL", false, false, true)]
    [InlineData("FULL_TRANSITIVE", false, false, false)]
    public async Task A_level_selects_the_direction_and_the_versions(string name, bool adds, bool drops, bool reuses)
    {
        await _bench.RegisterAsync("s", Record("R", "k:int", "a:int=0"));
        await _bench.RegisterAsync("s", Record("R", "k:int", "b:int=0"));
        await Service.SetConfigAsync(
            Caller, new("s") { Compatibility = (CompatibilityLevel)Array.IndexOf(ConfigNames.Levels, name) });

        Assert.Equal(adds, await FitsAsync("k:int", "b:int=0", "required:int"));
        Assert.Equal(drops, await FitsAsync("b:int=0"));
        Assert.Equal(reuses, await FitsAsync("k:int", "a:string=\"\""));

        async Task<bool> FitsAsync(params string[] fields) =>
            (await Service.CheckAsync(Caller, "s", Record("R", fields), null)).Count == 0;
    }

    [Fact]
    public async Task An_incompatible_schema_is_refused_with_its_field_unless_the_old_version_is_deleted()
    {
        await _bench.RegisterAsync("s", First);
        SchemaRequest stricter = Record("R", "a:int", "price:int");

        RegistryException refusal = await RefusedAsync(Incompatible, () => _bench.RegisterAsync("s", stricter));
        Assert.Contains("price", Assert.Single(refusal.Conflicts).Field);
        Assert.Contains("price", refusal.Message);

        await Service.DeleteVersionAsync(Caller, "s", 1, isPermanent: false);
        VersionInfo added = await Service.RegisterAsync(Caller, "s", stricter);
        Assert.Equal((2, 2), (added.Version, added.Schema.Id));
    }

    [Fact]
    public async Task A_schema_that_is_too_large_to_stay_parsed_is_checked_all_the_same()
    {
        string[] fields = [.. Enumerable.Range(0, 2000).Select(i => $"field_with_a_long_name_{i}:int")];
        await _bench.RegisterAsync("s", Record("R", fields));

        await RefusedAsync(Incompatible, () => _bench.RegisterAsync("s", Record("R", [.. fields, "more:int"])));
        Assert.Equal(2, await _bench.RegisterAsync("s", Record("R", [.. fields, "more:int=0"])));
    }

    [Fact]
    public async Task Normalization_makes_reordered_schemas_equal()
    {
        var one = new SchemaRequest(SchemaFormat.Json, """{"type":"object","title":"T"}""");
        SchemaRequest other = one with { Text = """{"title":"T","type":"object"}""", Normalize = true };

        Assert.Equal(await _bench.RegisterAsync("s", one), await _bench.RegisterAsync("s", other));

        await Service.SetConfigAsync(Caller, new("") { Normalize = true });
        Assert.Equal(1, (await Service.FindAsync(Caller, "s", other with { Normalize = false }, default)).Version);
    }

    [Fact]
    public async Task A_soft_delete_keeps_the_id_readable_and_a_permanent_one_retires_it()
    {
        await _bench.RegisterAsync("s", First);
        await RefusedAsync(SubjectNotSoftDeleted, () => Service.DeleteSubjectAsync(Caller, "s", true));
        await RefusedAsync(VersionNotSoftDeleted, () => Service.DeleteVersionAsync(Caller, "s", 1, true));

        Assert.Equal(1, Assert.Single(await Service.DeleteSubjectAsync(Caller, "s", false)));
        await RefusedAsync(SubjectSoftDeleted, () => Service.DeleteSubjectAsync(Caller, "s", false));
        await RefusedAsync(VersionSoftDeleted, () => Service.DeleteVersionAsync(Caller, "s", 1, false));
        await RefusedAsync(SubjectNotFound, () => Service.GetVersionAsync(Caller, "s", 1));
        Assert.Empty(await Service.ListSubjectsAsync(Caller));
        Assert.Equal("s", Assert.Single(await Service.ListSubjectsAsync(Caller, Deleted.Only)));
        Assert.Equal(1, (await Service.GetSchemaAsync(Caller, 1)).Id);

        await Service.DeleteSubjectAsync(Caller, "s", true);
        await RefusedAsync(SchemaNotFound, () => Service.GetSchemaAsync(Caller, 1));
        Assert.Equal(2, await _bench.RegisterAsync("s", First));
    }

    [Fact]
    public async Task A_referenced_version_stays_until_the_schemas_that_need_it_are_gone()
    {
        await RefusedAsync(InvalidSchema, () => _bench.RegisterAsync("outer", Referring));
        await _bench.RegisterAsync("inner", First);
        int outer = await _bench.RegisterAsync("outer", Referring);

        Assert.Null((await Service.GetParsedAsync(Caller, outer)).Validate([2]));
        Assert.Equal(outer, Assert.Single(await Service.ListReferrersAsync(Caller, "inner", 1)));
        await RefusedAsync(ReferenceExists, () => Service.DeleteSubjectAsync(Caller, "inner", false));

        await Service.DeleteSubjectAsync(Caller, "outer", false);
        await Service.DeleteSubjectAsync(Caller, "inner", false);
        await RefusedAsync(InvalidSchema, () => _bench.RegisterAsync("other", Referring));
        await RefusedAsync(ReferenceExists, () => Service.DeleteSubjectAsync(Caller, "inner", true));

        await Service.DeleteSubjectAsync(Caller, "outer", true);
        await Service.DeleteSubjectAsync(Caller, "inner", true);
        Assert.Empty(await Service.ListSubjectsAsync(Caller, Deleted.Include));
    }

    [Fact]
    public async Task An_import_keeps_ids_and_versions_and_never_gives_an_id_to_another_schema()
    {
        await RefusedAsync(NotPermitted, () => _bench.RegisterAsync("s", First with { Id = 70 }));
        await Service.SetModeAsync(Caller, null, RegistryMode.Import, force: false);
        await RefusedAsync(NotPermitted, () => _bench.RegisterAsync("s", First));

        await _bench.RegisterAsync("s", First with { Id = 70, Version = 5 });
        await _bench.RegisterAsync("s", First with { Id = 70, Version = 5 });
        await _bench.RegisterAsync("s", First with { Id = 70, Version = 9 });
        await _bench.RegisterAsync("s", Record("Unrelated") with { Id = 7, Version = 2 });
        Assert.Equal("2,5,9", string.Join(',', await Service.ListVersionsAsync(Caller, "s")));
        await RefusedAsync(NotPermitted, () => _bench.RegisterAsync("t", Second with { Id = 70 }));
        await RefusedAsync(NotPermitted, () => _bench.RegisterAsync("s", Second with { Id = 8, Version = 5 }));

        await _bench.PurgeAsync("s");
        await RefusedAsync(NotPermitted, () => _bench.RegisterAsync("s", Second with { Id = 70 }));
        Assert.Equal(70, await _bench.RegisterAsync("s", First with { Id = 70 }));

        await Service.SetModeAsync(Caller, null, RegistryMode.ReadWrite, force: false);
        Assert.Equal(71, await _bench.RegisterAsync("s", Second));
        await RefusedAsync(NotPermitted, () => Service.SetModeAsync(Caller, "s", RegistryMode.Import, force: false));
    }

    [Fact]
    public async Task An_import_of_the_highest_id_and_version_leaves_ids_for_other_schemas()
    {
        await Service.SetModeAsync(Caller, null, RegistryMode.Import, force: false);
        await _bench.RegisterAsync("s", First with { Id = int.MaxValue, Version = int.MaxValue });
        await Service.SetModeAsync(Caller, null, RegistryMode.ReadWrite, force: false);

        Assert.Equal(1, await _bench.RegisterAsync("t", Second));
        Assert.Equal(int.MaxValue, await _bench.RegisterAsync("u", First));
        Assert.Contains("highest", (await RefusedAsync(NotPermitted, () => _bench.RegisterAsync("s", Second))).Message);
    }

    [Fact]
    public void One_user_with_many_subjects_leaves_the_reserve_to_others()
    {
        const long MaxBytes = 100_000;
        AclBinding acl = new("User:red", AclOperation.Write, AclResourceType.Topic, "subject:red.");
        var draft = new Draft(RegistryState.Empty, new ClusterId(Guid.NewGuid()), 0, 0, MaxBytes)
        {
            Principals = new([acl with { PatternType = AclPatternType.Prefixed }], AclResourceType.Topic),
        };

        Assert.Throws<RegistryException>(() =>
        {
            for (int i = 0; i < 1000; i++)
                Register("red." + string.Concat($"{i}".Select(digit => (char)(digit - '0' + 'k'))));
        });

        Assert.InRange(draft.State.Bytes, MaxBytes * 0.95, MaxBytes * 1.01);
        Register("blue.first");

        void Register(string subject) => draft.Run(_ => Registration.Register(
            draft, new Candidate(draft.State, subject, Record(subject, "a:string")), new SchemaParser(0), Token));
    }

    [Fact]
    public void The_last_ids_skip_imported_and_retired_ones_and_do_not_wrap_around()
    {
        var draft = new Draft(RegistryState.Empty, new ClusterId(Guid.NewGuid()), 0, 0, long.MaxValue);
        draft.UpdateHead(draft.State.Head with { LastId = int.MaxValue - 4, ForgottenId = int.MaxValue - 3 });
        draft.Put(new StoredSchema(int.MaxValue - 2));
        draft.Put(new RetiredId(int.MaxValue - 1, 0));

        Assert.Equal(int.MaxValue, Register("a", First));
        Assert.Equal(NotPermitted, Assert.Throws<RegistryException>(() => Register("b", Second)).Code);

        int Register(string subject, SchemaRequest schema) => Registration.Register(
            draft, new Candidate(draft.State, subject, schema), new SchemaParser(0), Token).Schema.Id;
    }

    [Fact]
    public async Task An_invalid_Avro_default_can_be_imported_but_not_registered()
    {
        SchemaRequest invalid = Record("R", "a:string=null");
        await RefusedAsync(InvalidSchema, () => _bench.RegisterAsync("s", invalid));

        await Service.SetModeAsync(Caller, null, RegistryMode.Import, force: false);
        await _bench.RegisterAsync("s", invalid with { Id = 70 });
        await Service.SetModeAsync(Caller, null, RegistryMode.ReadWrite, force: false);

        Assert.Equal(70, await _bench.RegisterAsync("s", invalid));
        Assert.Equal(71, await _bench.RegisterAsync("s", Record("R", "a:string")));
    }

    [Fact]
    public void Only_so_many_retired_ids_are_kept_and_the_others_cannot_be_imported()
    {
        var draft = new Draft(RegistryState.Empty, new ClusterId(Guid.NewGuid()), 0, 0, long.MaxValue);
        for (int id = 1; id <= Deletion.MaxRetiredIds + 1; id++)
        {
            draft.Put(new StoredSchema(id));
            draft.Put(new SubjectVersion("s", id, id, IsDeleted: true));
        }

        Deletion.DeleteSubject(draft, "s", isPermanent: true);
        ConfigRules.SetMode(draft, "", RegistryMode.Import, force: false);

        Assert.Equal(Deletion.MaxRetiredIds, draft.State.Retired.Count);
        var candidate = new Candidate(draft.State, "s", First with { Id = 1 });
        Assert.Contains("never reused", Assert.Throws<RegistryException>(
            () => Registration.Register(draft, candidate, new SchemaParser(0), Token)).Message);
    }

    [Fact]
    public async Task A_read_only_mode_refuses_changes_but_not_a_repeated_registration()
    {
        await _bench.RegisterAsync("s", First);
        await Service.SetModeAsync(Caller, null, RegistryMode.ReadOnly, force: false);

        Assert.Equal(1, await _bench.RegisterAsync("s", First));
        await RefusedAsync(NotPermitted, () => _bench.RegisterAsync("s", Second));
        await RefusedAsync(NotPermitted, () => Service.DeleteSubjectAsync(Caller, "s", false));
        await RefusedAsync(NotPermitted, () => Service.SetConfigAsync(Caller, new("s") { Normalize = true }));

        await Service.SetModeAsync(Caller, "s", RegistryMode.ReadWrite, force: false);
        await _bench.RegisterAsync("s", Second);
        await Service.SetModeAsync(Caller, null, RegistryMode.ReadOnlyOverride, force: false);
        await RefusedAsync(NotPermitted, () => Service.DeleteSubjectAsync(Caller, "s", false));
    }

    [Fact]
    public async Task A_full_registry_refuses_growth_until_something_is_deleted()
    {
        using var small = new RegistryBench(maxBytes: 800);
        await small.RegisterAsync("a", First);

        Assert.Contains("full", (await RefusedAsync(NotPermitted, () => small.RegisterAsync("b", Second))).Message);

        await small.PurgeAsync("a");
        Assert.Equal(2, await small.RegisterAsync("b", Second));
    }

    [Fact]
    public async Task Generated_subjects_that_fill_the_registry_leave_space_for_another()
    {
        using var small = new RegistryBench(maxBytes: 10_000);
        await RefusedAsync(NotPermitted, async () =>
        {
            for (int run = 0; run < 200; run++)
                await small.RegisterAsync($"test-{run}-value", First);
        });

        Assert.Equal(2, await small.RegisterAsync("payments-value", Second));
        await RefusedAsync(NotPermitted, () => small.RegisterAsync("test-200-value", First));
    }

    [Fact]
    public async Task Subjects_are_listed_in_order_and_by_prefix()
    {
        foreach (string subject in new[] { "b", "ab", "a", "a-b" })
            await _bench.RegisterAsync(subject, First);

        Assert.Equal("a a-b ab b", string.Join(' ', await Service.ListSubjectsAsync(Caller)));
        Assert.Equal("a a-b ab", string.Join(' ', await Service.ListSubjectsAsync(Caller, prefix: "a")));
    }
}
