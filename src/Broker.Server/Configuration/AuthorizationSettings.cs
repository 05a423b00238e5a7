using System.Text.RegularExpressions;
using static Broker.Server.Configuration.SettingRole;

namespace Broker.Server.Configuration;

/// <summary>The settings of the authorizer, under Kafka's names.</summary>
internal static partial class AuthorizationSettings
{
    private const string KafkaAuthorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

    public static readonly SettingTable Table = new();

    private static readonly SettingSection<AuthorizationOptions> Section =
        new(Table, o => o.Authorization, (o, v) => o with { Authorization = v });

    public static readonly Setting<string> ClassName = new Setting<string>(
        "authorizer.class.name", "", "StandardAuthorizer (with or without Kafka's package name), or empty",
        "Enables [ACLs](authorization.md). Without it every client may do everything.",
        text => text is "" or "StandardAuthorizer" or KafkaAuthorizer ? text : null)
        .Declare(
            Section, (o, v) => o with { IsEnabled = !string.IsNullOrEmpty(v) },
            MustAgree(o => o.Authorization.IsEnabled ? "StandardAuthorizer" : ""));

    public static readonly Setting<string[]> SuperUsers = new Setting<string[]>(
        "super.users", "", "User:NAME or Role:NAME, separated by semicolons",
        "Principals that may do everything, whatever the ACLs say.", ParsePrincipals)
        .Declare(Section, (o, v) => o with { SuperUsers = v }, MustAgree(o => SetOf(o.Authorization.SuperUsers, ';')));

    public static readonly Setting<bool> AllowIfNoAclFound = SettingKind.Flag(
        "allow.everyone.if.no.acl.found", false, "Whether everyone may use a resource that no ACL matches.")
        .Declare(
            Section, (o, v) => o with { AllowIfNoAclFound = v }, MustAgree(o => o.Authorization.AllowIfNoAclFound));

    private static bool IsPrincipal(string text) => text.Split(':', 2) is ["User" or "Role", not ""];

    private static string[]? ParsePrincipals(string text)
    {
        string[] names = [.. Separator().Split(text).Select(name => name.Trim()).Where(name => name.Length > 0)];
        return names.All(IsPrincipal) ? names : null;
    }

    // A JSON array arrives joined with commas, but a certificate's subject contains commas too.
    [GeneratedRegex(@";|,(?=\s*(?:User|Role):)")]
    private static partial Regex Separator();
}
