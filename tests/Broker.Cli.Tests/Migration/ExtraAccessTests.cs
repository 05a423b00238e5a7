using Broker.Workflows.Migration;
using Broker.Workflows.Setup;
using Xunit;

namespace Broker.Cli.Tests.Migration;

public sealed class ExtraAccessTests
{
    [Theory]
    [InlineData("User:known", "topic", "other", false, true)]
    [InlineData("User:caller", "topic", "p.t", false, false)]
    [InlineData("User:gone", "topic", "p.t", false, true)]
    [InlineData("User:gone", "topic", "p", true, true)]
    [InlineData("User:gone", "topic", "*", false, true)]
    [InlineData("User:gone", "topic", "other", false, false)]
    [InlineData("User:gone", "group", "app", false, true)]
    [InlineData("User:gone", "group", "other", false, false)]
    [InlineData("User:gone", "cluster", "true", false, true)]
    [InlineData("User:gone", "role", "staff", false, true)]
    [InlineData("User:gone", "transactionalId", "p.pay", false, true)]
    [InlineData("User:gone", "transactionalId", "other", false, false)]
    public void Only_an_ACL_that_concerns_nothing_that_moves_is_accepted(
        string principal, string field, string name, bool isPrefix, bool expected)
    {
        ExtraAccess moved = new(["User:known"], ["p.t"], ["app"], ["p."], "User:caller");
        Resource acl = new("") { ["principal"] = principal, [field] = name, ["prefixed"] = isPrefix ? "true" : null };

        Assert.Equal(expected, moved.Concerns(acl));
    }
}
