namespace Broker.Model.Acls;

/// <summary>How an ACL matches resource names. The values are those of the Kafka protocol.</summary>
public enum AclPatternType
{
    /// <summary>In a filter, matches every value.</summary>
    Any = 1,

    /// <summary>In a filter, matches every ACL that applies to the named resource.</summary>
    Match = 2,

    /// <summary>The exact name, or every name if it is <c>*</c>.</summary>
    Literal = 3,

    /// <summary>Every name that starts with the text.</summary>
    Prefixed = 4,
}
