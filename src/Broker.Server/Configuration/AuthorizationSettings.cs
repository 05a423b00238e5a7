using System.Text.RegularExpressions;

namespace Broker.Server.Configuration;

/// <summary>The settings of the authorizer, under Kafka's names.</summary>
internal static partial class AuthorizationSettings
{
    private const string KafkaAuthorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

    private static readonly Setting<string> ClassName = new(
        "authorizer.class.name", "", "StandardAuthorizer (with or without Kafka's package name), or empty",
        "Enables [ACLs](authorization.md). Without it every client may do everything.",
        text => text is "" or "StandardAuthorizer" or KafkaAuthorizer ? text : null);

    private static readonly Setting<string[]> SuperUsers = new(
        "super.users", "", "User:NAME or Role:NAME, separated by semicolons",
        "Principals that may do everything, whatever the ACLs say.", ParsePrincipals);

    private static readonly Setting<bool> AllowIfNoAclFound = SettingKind.Flag(
        "allow.everyone.if.no.acl.found", false, "Whether everyone may use a resource that no ACL matches.");

    public static IReadOnlyList<SettingDefinition> All { get; } = [ClassName, SuperUsers, AllowIfNoAclFound];

    public static AuthorizationOptions Read(SettingValues values) => new()
    {
        IsEnabled = !string.IsNullOrEmpty(values.Get(ClassName)),
        SuperUsers = values.Get(SuperUsers) ?? [],
        AllowIfNoAclFound = values.Get(AllowIfNoAclFound),
    };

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
