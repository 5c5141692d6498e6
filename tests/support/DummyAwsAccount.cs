using System.Runtime.CompilerServices;

namespace LogBroker;

/// <summary>
/// Keeps the AWS SDK, in a test and in every process that it starts, away from the user's account and from metadata addresses. Compiled
/// into every test project; <c>minio.bash</c> does the same for scripts.
/// </summary>
file static class DummyAwsAccount
{
    [ModuleInitializer]
    internal static void Use()
    {
        foreach (string name in Environment.GetEnvironmentVariables().Keys)
        {
            if (name.StartsWith("AWS_", StringComparison.Ordinal))
            {
                Environment.SetEnvironmentVariable(name, null);
            }
        }

        Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");
        Environment.SetEnvironmentVariable("AWS_ACCESS_KEY_ID", "dummykey");
        Environment.SetEnvironmentVariable("AWS_SECRET_ACCESS_KEY", "dummysecret");
        Environment.SetEnvironmentVariable("AWS_CONFIG_FILE", Path.Combine(AppContext.BaseDirectory, "no-aws-config"));
        Environment.SetEnvironmentVariable("AWS_SHARED_CREDENTIALS_FILE", Path.Combine(AppContext.BaseDirectory, "no-aws-credentials"));
    }
}
