namespace LogBroker.Registry;

/// <summary>Applies the ACLs of topics to subjects (G15 in docs/internals/registry.md).</summary>
internal static class SubjectPermissions
{
    extension(IRegistryCaller caller)
    {
        public bool MaySee(string subject) => caller.MayDescribe(RegistryNames.TopicOf(subject));

        /// <summary>Throws unless the name is valid and the operation is allowed.</summary>
        public void Require(AccessOperation operation, string subject) => RegistryException.ThrowIf(
            SchemaErrors.CheckName("subject", subject) ?? caller.Check(operation, AccessResource.Topic, RegistryNames.TopicOf(subject)));

        public void RequireOnCluster(AccessOperation operation) =>
            RegistryException.ThrowIf(caller.Check(operation, AccessResource.Cluster, AccessRule.ClusterName));

        /// <summary>The same for a request that brings a schema. Its references are reads of their subjects.</summary>
        public void Require(AccessOperation operation, string subject, SchemaDefinition schema)
        {
            caller.Require(operation, subject);
            if (schema.References.Count > RegistryLimits.ReferencesMax)
            {
                throw new RegistryException(SchemaErrors.TooLarge(
                    $"the schema has {schema.References.Count} references, at most {RegistryLimits.ReferencesMax} are allowed"));
            }

            foreach (SubjectReference reference in schema.References)
            {
                caller.Require(AccessOperation.Describe, reference.Subject);
            }
        }
    }
}
